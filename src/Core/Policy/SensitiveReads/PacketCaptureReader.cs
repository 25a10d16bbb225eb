using System.Buffers;
using System.Text.RegularExpressions;

namespace Cavra.Actors.Policy.SensitiveReads;

/// <summary>
/// Finds captures that can print the content of packets. Unless it has <c>-q</c>, tcpdump decodes plain-text protocols by their ports, so
/// its filter must exclude those ports. Other capture programs and the options that dump bytes are not proven reads.
/// </summary>
internal static partial class PacketCaptureReader
{
    private const int MaxFilterTokens = 200;

    private static readonly SearchValues<char> ValueOptions = SearchValues.Create("BCEFGMQTVWZcijmrswyz");

    // FTP, Telnet, SMTP, WHOIS, SNMP and Redis, and tunnels that can carry them.
    private static readonly int[] DecodedPorts = [21, 23, 25, 43, 161, 162, 6379, 1701, 4789, 4790, 6081, 6635, 8472];

    // HTTP, syslog, RTSP, RADIUS and SIP.
    private static readonly int[] VerboselyDecodedPorts = [80, 8080, 514, 554, 8554, 1645, 1646, 1812, 1813, 3799, 5060];

    private static readonly string[] HeaderOnlyWords =
        ["arp", "icmp", "icmp6", "igmp", "stp", "esp", "domain", "https", "ssh", "ntp", "bootps", "bootpc", "postgresql", "mysql"];

    public static bool ShowsContent(IReadOnlyList<string> words)
    {
        var (letters, filter) = SplitArguments(words);
        if (letters.AsSpan().ContainsAny('q', 'D') || words.Contains("--list-interfaces"))
            return false;
        // Like ARP packets, those that open or reset a connection carry no data.
        var tokens = new Queue<string>(TokenRegex().Matches(HandshakeRegex.Replace(filter, "arp")).Select(match => match.Value));
        return tokens.Count > MaxFilterTokens || !SelectsOnlyHeaders(tokens, letters.Contains('v', StringComparison.Ordinal), isPort: false);
    }

    private static (string Letters, string Filter) SplitArguments(IReadOnlyList<string> words)
    {
        var letters = new StringBuilder();
        List<string> filter = [];
        for (var index = 0; index < words.Count; index++)
        {
            var word = words[index];
            var isCluster = word is ['-', not '-', ..];
            var valueOption = isCluster ? word.AsSpan().IndexOfAny(ValueOptions) : -1;
            if (isCluster)
                letters.Append(valueOption < 0 ? word : word[..valueOption]);
            else if (word is not ['-', ..])
                filter.Add(word);
            if (word == "--interface" || (isCluster && valueOption == word.Length - 1))
                index++;
        }

        return (letters.ToString(), string.Join(' ', filter));
    }

    /// <summary>Reads up to the closing parenthesis. In a filter, <c>and</c> and <c>or</c> have the same precedence.</summary>
    /// <param name="isPort">Whether a bare number is a port, as in <c>port 53 or 443</c>.</param>
    private static bool SelectsOnlyHeaders(Queue<string> tokens, bool isVerbose, bool isPort)
    {
        var result = false;
        var isAlternative = false;
        while (true)
        {
            var term = ReadTerm(tokens, isVerbose, ref isPort);
            result = isAlternative ? result && term : result || term;
            if (!tokens.TryDequeue(out var next) || next == ")")
                return result;
            isAlternative = next is "or" or "||";
        }
    }

    private static bool ReadTerm(Queue<string> tokens, bool isVerbose, ref bool isPort)
    {
        var isNegated = false;
        var isHeaderOnly = false;
        var isHost = false;
        while (tokens.TryPeek(out var token) && token is not (")" or "and" or "&&" or "or" or "||"))
        {
            tokens.Dequeue();
            if (token is "not" or "!")
                isNegated = true;
            else if (token == "(")
                isHeaderOnly = SelectsOnlyHeaders(tokens, isVerbose, isPort);
            else if (token[0] != '0' && int.TryParse(token, CultureInfo.InvariantCulture, out var port))
                isHeaderOnly = isPort && !DecodedPorts.Contains(port) && !(isVerbose && VerboselyDecodedPorts.Contains(port));
            else
            {
                isHeaderOnly = !isHost && (HeaderOnlyWords.Contains(token) || (!isVerbose && token is "http" or "vrrp"));
                isHost = token is "host" or "src" or "dst";
                isPort = token == "port" || (isPort && isHeaderOnly);
            }
        }

        return isHeaderOnly && !isNegated;
    }

    [GeneratedRegex(@"&&|\|\||[()!&|]|[^\s()!&|]+", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex TokenRegex();

    private static BoundedRegex HandshakeRegex => field ??= new(
        """
        tcp\[(tcpflags|13)\]\ ?( ==?\ ?tcp-(syn|rst)\b(?!\ ?[|+]) | &\ ?(tcp-(syn|rst)|[246]|\((tcp-(syn|rst|fin)[\ |]{0,3}){1,3}\))\ ?!=\ ?0\b )
        """,
        RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace, limitMs: 5000);
}
