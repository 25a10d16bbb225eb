using System.Text.RegularExpressions;

namespace Cavra.Actors.CommandAnalysis.Network;

/// <summary>Extracts the hosts from a URL or from another address syntax, such as <c>host:port:address</c> or <c>TCP:host:port</c>.</summary>
internal static partial class DestinationParser
{
    private const int MaxAlternatives = 1_024;
    private const int MaxExpandedLength = 512;

    /// <summary>Returns whether the text, or the value after <c>name=</c>, starts with a URL scheme.</summary>
    public static bool IsUrl(string text) => SchemeRegex().Match(text) is { Success: true, Groups: var groups } && groups["slashes"].Length == 2;

    /// <summary>Returns every part of the address that can be a host, normalized.</summary>
    public static IEnumerable<string> FindHosts(ShellWord address)
    {
        var scheme = SchemeRegex().Match(address.Text);
        // The host of "http://$host/name" is not its path.
        if (address.Dynamic && scheme.Groups["slashes"].Length > 2)
            return [];
        var authority = address.Text[scheme.Length..].Split('/', '?', '#')[0];
        return ExpandAlternatives(authority[(authority.LastIndexOf('@') + 1)..])
            .SelectMany(text => text.Split(',', '=')).SelectMany(SplitAtColons).Where(host => host.Length > 0)
            .Select(HostNameNormalizer.Normalize);
    }

    private static IEnumerable<string> SplitAtColons(string text) =>
        text.Split('[', ']').SelectMany(part => Uri.CheckHostName(part.Split('%')[0]) == UriHostNameType.IPv6 ? [part] : part.Split(':'));

    /// <summary>Expands the lists and numeric ranges of curl and bash, up to a limit.</summary>
    private static IEnumerable<string> ExpandAlternatives(string text)
    {
        var pending = new Queue<string>([text]);
        for (var remaining = MaxAlternatives; pending.TryDequeue(out var next);)
        {
            if (next.Length > MaxExpandedLength || AlternativesRegex.Match(next) is not { Success: true } match)
            {
                yield return next;
                continue;
            }

            foreach (var item in ListItems(match).TakeWhile(_ => remaining-- > 0))
                pending.Enqueue(next[..match.Index] + item + next[(match.Index + match.Length)..]);
        }
    }

    private static IEnumerable<string> ListItems(Match match)
    {
        if (match.Groups["list"].Success)
            return match.Groups["list"].Value.Split(',');
        var first = int.Parse(match.Groups["first"].ValueSpan, CultureInfo.InvariantCulture);
        var last = int.Parse(match.Groups["last"].ValueSpan, CultureInfo.InvariantCulture);
        return Enumerable.Range(Math.Min(first, last), Math.Abs(last - first) + 1).Select(n => n.ToString(CultureInfo.InvariantCulture));
    }

    [GeneratedRegex(@"\A([\w-]+=)?[A-Za-z0-9+.-]*:(?<slashes>/+)", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex SchemeRegex();

    private static BoundedRegex AlternativesRegex => field ??= new(
        @"[\[{](?<first>[0-9]{1,9})(-|\.\.)(?<last>[0-9]{1,9})(:[0-9]+)?[\]}]|\{(?<list>[^{}]*)\}", RegexOptions.ExplicitCapture);
}
