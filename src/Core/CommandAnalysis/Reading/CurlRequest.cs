namespace Cavra.Actors.CommandAnalysis.Reading;

/// <summary>Analyzes curl commands that send HTTP or HTTPS requests and print the response.</summary>
internal static class CurlRequest
{
    /// <summary>The options for a request without a body, in the format of <see cref="ReadingCommand"/>.</summary>
    public const string Options = "sSfLiIvkG46 =mHAewXou --silent --show-error --fail --fail-with-body --location --include --head --verbose "
        + "--insecure --get --compressed --max-time= --connect-timeout= --retry= --retry-delay= --write-out= --header= --user-agent= --request= "
        + "--output= --user= --ipv4 --ipv6 --http1.1 --http2 --no-progress-meter --path-as-is --cacert=";

    private const string Body = " =dF --data= --data-ascii= --data-raw= --data-binary= --data-urlencode= --json= --form= --form-string=";

    private static readonly ReadingCommand Any = new(Options + Body, Code: IsPlain);

    /// <summary>Returns whether the command sends only GET or HEAD requests and writes no files.</summary>
    public static bool OnlyReads(ReadingArguments read) =>
        IsPlain(read) && read.Values("X", "--request").All(m => !m.Dynamic && m.Text is "GET" or "HEAD");

    /// <summary>
    /// Returns the HTTP method as the subcommand and the hosts as its operands. The method is null if curl may do more than send requests.
    /// </summary>
    public static Subcommand SubcommandOf(IReadOnlyList<ShellWord> arguments)
    {
        if (Any.Fit(arguments, out var read) != ReadingFit.Reads)
            return new Subcommand(null, []);
        var method = read.Values("X", "--request").Select(m => (ShellWord?)m).LastOrDefault() ?? new ShellWord(ImpliedMethod(read));
        return new Subcommand(method, [.. read.Hosts.Select(h => new ShellWord(h))]);
    }

    private static string ImpliedMethod(ReadingArguments read)
    {
        bool Has(params ReadOnlySpan<string> names)
        {
            foreach (var (name, _) in read.Options)
            {
                if (names.Contains(name))
                    return true;
            }

            return false;
        }

        if (Has("I", "--head"))
            return "HEAD";
        var hasBody = Has("d", "F", "--json", "--form", "--form-string", "--data", "--data-ascii", "--data-raw", "--data-binary", "--data-urlencode");
        return hasBody && !Has("G", "--get") ? "POST" : "GET";
    }

    private static bool IsPlain(ReadingArguments read)
    {
        var options = read.Values("o", "--output").All(f => !f.Dynamic && f.Text is "/dev/null" or "-")
            // `-H @file` would send the lines of a file.
            && read.Values("H", "--header").All(h => !h.Text.StartsWith('@'))
            // `%output{file}` writes a file, and `@file` loads a format that could contain `%output`.
            && read.Values("w", "--write-out")
                .All(w => !w.Dynamic && !w.Text.Contains("%output", StringComparison.OrdinalIgnoreCase) && !w.Text.StartsWith('@'));
        foreach (var address in read.Operands)
        {
            if (address.Dynamic || HostOf(address.Text) is not { } host)
                return false;
            read.Hosts.Add(host);
        }

        return options && read.Hosts.Count > 0;
    }

    /// <summary>Returns the <c>host:port</c> of a URL, or null if curl might parse a different host from it.</summary>
    private static string? HostOf(string address)
    {
        // curl expands braces and brackets as URL lists. User info and backslashes are parsed differently by different programs.
        if (address.AsSpan().IndexOfAny("{}\\@ ") >= 0)
            return null;
        var scheme = address.IndexOf("://", StringComparison.Ordinal);
        var isSecure = scheme == 5 && address.StartsWith("https", StringComparison.OrdinalIgnoreCase);
        if (scheme >= 0 && !isSecure && !(scheme == 4 && address.StartsWith("http", StringComparison.OrdinalIgnoreCase)))
            return null;
        var rest = scheme < 0 ? address : address[(scheme + 3)..];
        var end = rest.AsSpan().IndexOfAny("/?#");
        var host = (end < 0 ? rest : rest[..end]).ToLowerInvariant();
        var behind = end < 0 ? "" : rest[end..];
        if (host.Length == 0 || behind.AsSpan().IndexOfAny("[]") >= 0 || (host[0] != '[' && host.AsSpan().IndexOfAny("[]") >= 0))
            return null;
        var hasPort = host.LastIndexOf(':') > host.LastIndexOf(']');
        return hasPort ? host : host + (isSecure ? ":443" : ":80");
    }
}
