using System.Buffers;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>A jump host in ssh syntax: <c>[ssh://][user@]host[:port]</c>.</summary>
internal sealed record SshJumpHop(string Host, string? User, int? Port)
{
    private static readonly SearchValues<char> OptionsWithValue = SearchValues.Create("BbcDEeFIiJLlmOopQRSWw");

    /// <summary>
    /// Parses a comma-separated list of jump hosts in connection order. Returns an empty array for <c>none</c>, or null if any entry is
    /// invalid.
    /// </summary>
    public static ImmutableArray<SshJumpHop>? ParseList(string text)
    {
        if (text.Trim().Equals("none", StringComparison.OrdinalIgnoreCase)) return [];
        var hops = text.Split(',', StringSplitOptions.TrimEntries).Select(Parse).ToList();
        return hops.TrueForAll(h => h is not null) ? [.. hops.OfType<SshJumpHop>()] : null;
    }

    /// <summary>
    /// Extracts jump hosts from ssh arguments: <c>-J</c>, <c>ProxyJump</c>, or a <c>ProxyCommand</c> that runs ssh. Returns null if the
    /// setting cannot be parsed.
    /// </summary>
    public static ImmutableArray<SshJumpHop>? FromSshArguments(string arguments)
    {
        if (HostFileLineTokenizer.Tokenize(arguments) is not { } words)
            return arguments.Contains("Proxy", StringComparison.OrdinalIgnoreCase) ? null : [];
        for (var i = 0; i < words.Count; i++)
        {
            var word = words[i];
            if (word is not ['-', 'J' or 'o', ..]) continue;
            var value = word.Length > 2 ? word[2..] : i + 1 < words.Count ? words[++i] : "";
            if (word[1] == 'J') return ParseList(value);
            var end = value.AsSpan().IndexOfAny('=', ' ');
            var (key, setting) = end < 0 ? (value, "") : (value[..end], value[(end + 1)..].Trim());
            if (key.Equals("ProxyJump", StringComparison.OrdinalIgnoreCase)) return ParseList(setting);
            if (key.Equals("ProxyCommand", StringComparison.OrdinalIgnoreCase)) return FromProxyCommand(setting);
        }

        return [];
    }

    /// <summary>
    /// Extracts the jump host from a <c>ProxyCommand</c> such as <c>ssh -W %h:%p user@host</c>. Returns an empty array for <c>none</c>, or
    /// null for any other command.
    /// </summary>
    public static ImmutableArray<SshJumpHop>? FromProxyCommand(string command)
    {
        if (command.Trim().Equals("none", StringComparison.OrdinalIgnoreCase)) return [];
        var words = HostFileLineTokenizer.Tokenize(command);
        if (words is null) return null;
        if (words is ["exec", ..]) words.RemoveAt(0);
        if (words.Count < 2 || (words[0] != "ssh" && !words[0].EndsWith("/ssh", StringComparison.Ordinal))) return null;
        var options = new Dictionary<char, string>();
        string? destination = null;
        var index = 1;
        for (; index < words.Count && (destination is null || words[index][0] == '-'); index++)
        {
            if (words[index] is ['-', .. var letters]) index = ReadOption(letters, words, index, options);
            else destination = words[index];
        }

        // Older configurations run netcat on the jump host instead of using `-W`.
        var forwards = options.GetValueOrDefault('W')?.Replace("[%h]", "%h", StringComparison.Ordinal) == "%h:%p"
            || (index < words.Count && words[index].Split('/')[^1] is "nc" or "ncat" or "netcat" && words.Contains("%h", StringComparer.Ordinal));
        if (!forwards || destination is null || options.ContainsKey('J') || options.ContainsKey('F') || Parse(destination) is not { } hop)
            return null;
        var port = int.TryParse(options.GetValueOrDefault('p'), NumberStyles.None, CultureInfo.InvariantCulture, out var optionPort)
            ? optionPort
            : hop.Port;
        var user = hop.User ?? options.GetValueOrDefault('l');
        // `%r` expands to the username on the target host.
        return [new(hop.Host, user == "%r" ? null : user, port)];
    }

    // Flags may be combined with an option that takes a value, as in `-qW %h:%p`.
    private static int ReadOption(string letters, List<string> words, int index, Dictionary<char, string> options)
    {
        var optionIndex = letters.AsSpan().IndexOfAny(OptionsWithValue);
        if (optionIndex < 0) return index;
        var isValueInNextWord = optionIndex == letters.Length - 1;
        options.TryAdd(letters[optionIndex], !isValueInNextWord ? letters[(optionIndex + 1)..] : index + 1 < words.Count ? words[index + 1] : "");
        return isValueInNextWord ? index + 1 : index;
    }

    private static SshJumpHop? Parse(string text)
    {
        var destination = text.StartsWith("ssh://", StringComparison.OrdinalIgnoreCase) ? text[6..].TrimEnd('/') : text;
        var atSignIndex = destination.LastIndexOf('@');
        var (user, rest) = atSignIndex > 0 ? (destination[..atSignIndex], destination[(atSignIndex + 1)..]) : (null, destination);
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
