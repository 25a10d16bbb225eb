using Cavra.Actors.CommandAnalysis.Reading;
using static Cavra.Actors.CommandAnalysis.Proof.ReadOnlyProgramRule;
using static Cavra.Actors.CommandAnalysis.Proof.ReadOnlyRuleCatalog;

namespace Cavra.Actors.CommandAnalysis.Proof.Rules;

/// <summary>Read-only rules for programs that display network state or query other machines.</summary>
internal static class ReadOnlyNetworkRules
{
    // Without a scheme, curl picks the protocol from these host name prefixes.
    private static readonly string[] GuessedProtocols = ["dict.", "ftp.", "imap.", "ldap.", "pop3.", "smtp."];

    public static (string Names, ReadOnlyProgramRule Rule)[] All { get; } =
    [
        .. CreateRules("ss ping ping6", usesGetopt: true),
        .. CreateRules("route arp ethtool iptables ip6tables chronyc ntpq apachectl apache2ctl httpd", usesGetopt: false),
        .. CreateRules("ip ifconfig", usesGetopt: false).Select(row => (row.Names, row.Rule.StopOptionsAtFirstOperand())),
        // nft joins its operands and parses them as a script.
        .. CreateRules("nft", usesGetopt: false, read => read.Operands.TrueForAll(IsPlainName)),
        // Exclude `nc -u`, because a UDP probe sends data.
        .. CreateRules("nc", usesGetopt: false, read => !read.GetOptionValues("u").Any()),
        .. CreateRules("curl", usesGetopt: true, IsPlainHttpRequest),
        // A configuration file can load code, so allow only files under `/etc`.
        .. CreateRules("nginx", usesGetopt: false, read => read.GetOptionValues("c", "p").All(IsPathUnderEtc)),
        // haproxy reads only the first letter of an option, so -Vc would start the proxy.
        ("haproxy", ForCustomParser(
            "-c -v -vv -V -f=", "", read => read.GetOptionValues("-c", "-v", "-vv").Any() && read.GetOptionValues("-f").All(IsPathUnderEtc))),
        // Exclude `-f`, which sends the lines of a file, and `+opcode` and `+ednsopt`, which send more than a query.
        ("dig", ForCustomParser("46ru =xtpcq", code: read => read.Operands.TrueForAll(o => o.Text is not ['+', ..] || IsPlainDigOption(o)))),
        ("nslookup", ForCustomParser("-type? -query? -querytype? -port? -timeout? -retry? -debug") with { SendsInput = true }),
        ("traceroute traceroute6", ForCustomParser("46nITU =mpqwfis")),
        ("tracepath", ForCustomParser("46nb =mpl")),
    ];

    private static bool IsPlainDigOption(ShellWord option) => !option.Dynamic
        && option.Text[(option.Text.StartsWith("+no", StringComparison.Ordinal) ? 3 : 1)..].Split('=')[0] is "short" or "all" or "answer"
            or "authority" or "additional" or "question" or "comments" or "stats" or "cmd" or "trace" or "tcp" or "time" or "timeout" or "tries"
            or "retry" or "search" or "recurse" or "dnssec" or "multiline" or "ttlid" or "nssearch";

    private static bool IsPathUnderEtc(ShellWord path) =>
        path is { Dynamic: false, Text: ['/', 'e', 't', 'c', '/', ..] } && !path.Text.Contains("..", StringComparison.Ordinal);

    /// <summary>
    /// Returns whether a curl call sends a single HTTP request. A line break in a header could inject a second request, or a command for a
    /// non-HTTP server.
    /// </summary>
    private static bool IsPlainHttpRequest(ParsedCommandArguments parsed) =>
        parsed.GetOptionValues("H", "--header").All(IsPlainHeader)
        && parsed.GetOptionValues("A", "e", "--user-agent").All(IsSingleLine)
        && !parsed.Operands.Exists(url => Array.Exists(GuessedProtocols, p => url.Text.StartsWith(p, StringComparison.OrdinalIgnoreCase)));

    private static bool IsPlainHeader(ShellWord header) =>
        IsSingleLine(header) && header.Text.Split(':', 2) is [var name, var value] && IsPlainName(new ShellWord(name))
        && (header.Dynamic || value.Trim().Length > 0)
        // X-HTTP-Method-Override turns a GET into another method.
        && !name.Contains("method", StringComparison.OrdinalIgnoreCase);

    private static bool IsSingleLine(ShellWord value) =>
        (!value.Dynamic || value.Dependencies == ShellWordExpander.CredentialMarker) && !value.Text.Any(char.IsControl);
}
