using System.Buffers;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>A jump host in ssh syntax: <c>[ssh://][user@]host[:port]</c>.</summary>
internal sealed record Hop(string Host, string? User, int? Port)
{
    private static readonly SearchValues<char> OptionsWithValue = SearchValues.Create("BbcDEeFIiJLlmOopQRSWw");

    /// <summary>
    /// Parses a comma-separated list of jump hosts in connection order. Returns an empty array for <c>none</c>, or null if any entry is
    /// invalid.
    /// </summary>
    public static ImmutableArray<Hop>? ParseAll(string text)
    {
        if (text.Trim().Equals("none", StringComparison.OrdinalIgnoreCase)) return [];
        var hops = text.Split(',', StringSplitOptions.TrimEntries).Select(Parse).ToList();
        return hops.TrueForAll(h => h is not null) ? [.. hops.OfType<Hop>()] : null;
    }

    /// <summary>
    /// Extracts jump hosts from ssh arguments: <c>-J</c>, <c>ProxyJump</c>, or a <c>ProxyCommand</c> that runs ssh. Returns null if the
    /// setting cannot be parsed.
    /// </summary>
    public static ImmutableArray<Hop>? OfArguments(string arguments)
    {
        if (ShellWords.Split(arguments) is not { } words) return arguments.Contains("Proxy", StringComparison.OrdinalIgnoreCase) ? null : [];
        for (var i = 0; i < words.Count; i++)
        {
            var word = words[i];
            if (word is not ['-', 'J' or 'o', ..]) continue;
            var value = word.Length > 2 ? word[2..] : i + 1 < words.Count ? words[++i] : "";
            if (word[1] == 'J') return ParseAll(value);
            var end = value.AsSpan().IndexOfAny('=', ' ');
            var (key, setting) = end < 0 ? (value, "") : (value[..end], value[(end + 1)..].Trim());
            if (key.Equals("ProxyJump", StringComparison.OrdinalIgnoreCase)) return ParseAll(setting);
            if (key.Equals("ProxyCommand", StringComparison.OrdinalIgnoreCase)) return OfCommand(setting);
        }

        return [];
    }

    /// <summary>
    /// Extracts the jump host from a <c>ProxyCommand</c> such as <c>ssh -W %h:%p user@host</c>. Returns an empty array for <c>none</c>, or
    /// null for any other command.
    /// </summary>
    public static ImmutableArray<Hop>? OfCommand(string command)
    {
        if (command.Trim().Equals("none", StringComparison.OrdinalIgnoreCase)) return [];
        if (ShellWords.Split(command) is not { } words) return null;
        if (words is ["exec", ..]) words.RemoveAt(0);
        if (words.Count < 2 || (words[0] != "ssh" && !words[0].EndsWith("/ssh", StringComparison.Ordinal))) return null;
        var options = new Dictionary<char, string>();
        string? place = null;
        var at = 1;
        for (; at < words.Count && (place is null || words[at][0] == '-'); at++)
        {
            if (words[at] is ['-', .. var letters]) at = Take(letters, words, at, options);
            else place = words[at];
        }

        // Older configurations run netcat on the jump host instead of using `-W`.
        var forwards = options.GetValueOrDefault('W')?.Replace("[%h]", "%h", StringComparison.Ordinal) == "%h:%p"
            || (at < words.Count && words[at].Split('/')[^1] is "nc" or "ncat" or "netcat" && words.Contains("%h", StringComparer.Ordinal));
        if (!forwards || place is null || options.ContainsKey('J') || options.ContainsKey('F') || Parse(place) is not { } hop) return null;
        var port = int.TryParse(options.GetValueOrDefault('p'), NumberStyles.None, CultureInfo.InvariantCulture, out var given) ? given : hop.Port;
        var user = hop.User ?? options.GetValueOrDefault('l');
        // `%r` expands to the username on the target host.
        return [new(hop.Host, user == "%r" ? null : user, port)];
    }

    // Flags may be combined with an option that takes a value, as in `-qW %h:%p`.
    private static int Take(string letters, List<string> words, int at, Dictionary<char, string> options)
    {
        var first = letters.AsSpan().IndexOfAny(OptionsWithValue);
        if (first < 0) return at;
        var isNext = first == letters.Length - 1;
        options.TryAdd(letters[first], !isNext ? letters[(first + 1)..] : at + 1 < words.Count ? words[at + 1] : "");
        return isNext ? at + 1 : at;
    }

    private static Hop? Parse(string text)
    {
        var place = text.StartsWith("ssh://", StringComparison.OrdinalIgnoreCase) ? text[6..].TrimEnd('/') : text;
        var at = place.LastIndexOf('@');
        var (user, rest) = at > 0 ? (place[..at], place[(at + 1)..]) : (null, place);
        var close = rest.IndexOf(']', StringComparison.Ordinal);
        var colon = rest.LastIndexOf(':');
        // An IPv6 address can have a port only if it is in brackets.
        var hasPort = colon > close && (close > 0 || rest.IndexOf(':', StringComparison.Ordinal) == colon);
        var host = (hasPort ? rest[..colon] : rest).Trim('[', ']');
        if (host.Length == 0 || host.Contains("{{", StringComparison.Ordinal)) return null;
        if (!hasPort) return new(host, user, null);
        return int.TryParse(rest[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port is > 0 and < 65536
            ? new(host, user, port) : null;
    }
}
