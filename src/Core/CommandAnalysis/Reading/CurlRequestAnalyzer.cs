using System.Text.RegularExpressions;

namespace Cavra.Actors.CommandAnalysis.Reading;

/// <summary>Analyzes curl commands that send HTTP or HTTPS requests and print the response.</summary>
internal static class CurlRequestAnalyzer
{
    /// <summary>The options for a request without a body, in the format of <see cref="ReadOnlyCommandSyntax"/>.</summary>
    public const string BodylessOptions = "sSfLiIvkG46 =mHAewXou --silent --show-error --fail --fail-with-body --location --include --head --verbose "
        + "--insecure --get --compressed --max-time= --connect-timeout= --retry= --retry-delay= --write-out= --header= --user-agent= --request= "
        + "--output= --user= --ipv4 --ipv6 --http1.1 --http2 --no-progress-meter --path-as-is --cacert=";

    private const string BodyOptions = " =dF --data= --data-ascii= --data-raw= --data-binary= --data-urlencode= --json= --form= --form-string=";

    private static readonly ReadOnlyCommandSyntax AnyRequestSyntax = new(BodylessOptions + BodyOptions, ExtraCheck: TryCollectRequestHosts);

    /// <summary>Returns whether the command sends only GET or HEAD requests and writes no files.</summary>
    public static bool IsReadOnlyRequest(ParsedCommandArguments parsed) =>
        TryCollectRequestHosts(parsed) && parsed.GetOptionValues("X", "--request").All(m => !m.Dynamic && m.Text is "GET" or "HEAD");

    /// <summary>
    /// Returns the HTTP method as the subcommand and the hosts as its operands. The method is null if curl may do more than send requests.
    /// </summary>
    public static Subcommand ParseSubcommand(IReadOnlyList<ShellWord> arguments)
    {
        if (AnyRequestSyntax.MatchArguments(arguments, out var parsed) != ReadOnlyMatchResult.ReadOnly)
            return new Subcommand(null, []);
        var method = parsed.GetOptionValues("X", "--request").Select(m => (ShellWord?)m).LastOrDefault() ?? new ShellWord(InferHttpMethod(parsed));
        return new Subcommand(method, [.. parsed.Hosts.Select(h => new ShellWord(h))]);
    }

    private static string InferHttpMethod(ParsedCommandArguments parsed)
    {
        bool HasAnyOption(params ReadOnlySpan<string> names)
        {
            foreach (var (name, _) in parsed.Options)
            {
                if (names.Contains(name))
                    return true;
            }

            return false;
        }

        if (HasAnyOption("I", "--head"))
            return "HEAD";
        var hasBody = HasAnyOption(
            "d", "F", "--json", "--form", "--form-string", "--data", "--data-ascii", "--data-raw", "--data-binary", "--data-urlencode");
        return hasBody && !HasAnyOption("G", "--get") ? "POST" : "GET";
    }

    private static bool TryCollectRequestHosts(ParsedCommandArguments parsed)
    {
        var areOptionsSafe = parsed.GetOptionValues("o", "--output").All(f => !f.Dynamic && f.Text is "/dev/null" or "-")
            // A computed address could be one of the policy's denied hosts.
            && !parsed.GetOptionValues("--resolve").Any(address => address.Dynamic)
            // `-H @file` would send the lines of a file.
            && parsed.GetOptionValues("H", "--header").All(h => !h.Text.StartsWith('@'))
            // `%output{file}` writes a file, and `@file` loads a format that could contain `%output`.
            && parsed.GetOptionValues("w", "--write-out")
                .All(w => !w.Dynamic && !w.Text.Contains("%output", StringComparison.OrdinalIgnoreCase) && !w.Text.StartsWith('@'));
        foreach (var address in parsed.Operands)
        {
            if (address.Splits || ParseHostAndPort(address) is not { } host)
                return false;
            parsed.Hosts.Add(host);
        }

        return areOptionsSafe && parsed.Hosts.Count > 0;
    }

    /// <summary>Returns the <c>host:port</c> of a URL, or null if curl might parse a different host from it.</summary>
    private static string? ParseHostAndPort(ShellWord url)
    {
        var match = UrlRegex.Match(url.Dynamic ? url.KnownStart ?? "" : url.Text);
        // Whatever is computed after the first slash of the path cannot change the server.
        if (!match.Success || (url.Dynamic && !match.Groups["path"].Success))
            return null;
        var port = match.Groups["port"].Success ? match.Groups["port"].Value : match.Groups["secure"].Success ? "443" : "80";
        return $"{match.Groups["host"].Value.ToLowerInvariant()}:{port}";
    }

    // curl expands braces and brackets as URL lists, and programs disagree about user info and backslashes, so only a path can have them.
    // A port must be a number, because curl reads gopher:/host as a scheme.
    private static BoundedRegex UrlRegex => field ??= new(
        @"\A([Hh][Tt][Tt][Pp](?<secure>[Ss])?://)?(?<host>[A-Za-z0-9_.-]+|\[[0-9A-Fa-f:.]+\])(:(?<port>[0-9]+))?"
        + @"((?<path>/[^\p{Cc}]*)|[?#][^{}\[\]\\@ \p{Cc}]*)?\z",
        RegexOptions.ExplicitCapture);
}
