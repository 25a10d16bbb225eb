using System.Buffers;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>A jump host in ssh syntax: <c>[ssh://][user@]host[:port]</c>.</summary>
internal sealed record SshJumpHop(string Host, string? User, int? Port)
{
    public const string UnsupportedProxyReason = "Cavra cannot turn the ProxyCommand or ProxyJump into a jump host. Add the host manually";

    private static readonly SearchValues<char> OptionsWithValue = SearchValues.Create("BbcDEeFIiJLlmOopQRSWw");

    /// <summary>Returns an option in ssh arguments that can choose another address, port or user, or null.</summary>
    public static string? FindDestinationOption(string arguments)
    {
        var words = HostFileLineTokenizer.Tokenize(arguments) ?? [];
        for (var i = 0; i < words.Count; i++)
        {
            var index = words[i].StartsWith('-') ? words[i].AsSpan().IndexOfAny(OptionsWithValue) : -1;
            if (index < 0) continue;
            var letter = words[i][index];
            var value = index < words[i].Length - 1 ? words[i][(index + 1)..] : words.ElementAtOrDefault(++i) ?? "";
            if (letter is 'l' or 'p' || (letter == 'F' && value is not ("/dev/null" or "none"))) return $"-{letter}";
            var key = value.TrimStart().Split('=', ' ', '\t')[0];
            if (letter == 'o' && key.ToLowerInvariant() is "hostname" or "port" or "user" or "canonicaldomains") return $"-o {key}";
        }

        return null;
    }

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
        SshJumpHop? destination = null;
        var index = 1;
        for (; index < words.Count && (destination is null || words[index].StartsWith('-')); index++)
        {
            if (words[index] is ['-', .. var letters])
            {
                index = ReadOption(letters, words, index, options);
                continue;
            }

            // As in ssh, the first user and port on the command line win, whether they come from an option or from the destination.
            destination = Parse(words[index]);
            if (destination is null) return null;
            if (destination.User is { } user) options.TryAdd('l', user);
            if (destination.Port is { } destinationPort) options.TryAdd('p', destinationPort.ToString(CultureInfo.InvariantCulture));
        }

        // Older configurations run netcat on the jump host instead of using `-W`.
        var forwards = options.GetValueOrDefault('W')?.Replace("[%h]", "%h", StringComparison.Ordinal) == "%h:%p"
            || (index < words.Count && words[index].Split('/')[^1] is "nc" or "ncat" or "netcat" && words.Contains("%h", StringComparer.Ordinal));
        if (!forwards || destination is null || options.ContainsKey('J') || options.ContainsKey('F')) return null;
        var port = options.TryGetValue('p', out var portText) ? ParsePort(portText) : null;
        return portText is not null && port is null ? null : [new(destination.Host, options.GetValueOrDefault('l'), port)];
    }

    /// <summary>
    /// Replaces the tokens that stand for the target host: <c>%n</c>, <c>%h</c> and <c>%r</c>. Returns null if another token remains.
    /// </summary>
    /// <param name="user">The target's user. If it is null, a hop whose user is <c>%r</c> has no user either.</param>
    public SshJumpHop? ExpandTokens(string name, string address, string? user)
    {
        string Expand(string text) => text.Replace("%n", name, StringComparison.Ordinal).Replace("%h", address, StringComparison.Ordinal)
            .Replace("%r", user ?? "%r", StringComparison.Ordinal);
        var hop = this with { Host = Expand(Host), User = User == "%r" ? user : User is null ? null : Expand(User) };
        return $"{hop.User}{hop.Host}".Contains('%', StringComparison.Ordinal) ? null : hop;
    }

    // Flags may be combined with an option that takes a value, as in `-qW %h:%p`.
    private static int ReadOption(string letters, List<string> words, int index, Dictionary<char, string> options)
    {
        var optionIndex = letters.AsSpan().IndexOfAny(OptionsWithValue);
        if (optionIndex < 0) return index;
        var isValueInNextWord = optionIndex == letters.Length - 1;
        var value = !isValueInNextWord ? letters[(optionIndex + 1)..] : index + 1 < words.Count ? words[index + 1] : "";
        var letter = letters[optionIndex];
        if (letter == 'o' && value.Split(['=', ' '], 2, StringSplitOptions.TrimEntries) is [var key, var setting])
        {
            value = setting.TrimStart('=', ' ');
            letter = key.ToLowerInvariant() switch
            {
                "user" => 'l',
                "port" => 'p',
                // Like -J, these options send the connection somewhere other than the named host.
                "hostname" => 'J',
                "proxyjump" or "proxycommand" when value != "none" => 'J',
                _ => letter,
            };
        }

        options.TryAdd(letter, value);
        return isValueInNextWord ? index + 1 : index;
    }

    private static int? ParsePort(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port is > 0 and < 65536 ? port : null;

    private static SshJumpHop? Parse(string text)
    {
        var isUri = text.StartsWith("ssh://", StringComparison.OrdinalIgnoreCase);
        var destination = isUri ? text[6..].TrimEnd('/') : text;
        var atSignIndex = destination.LastIndexOf('@');
        var (user, rest) = atSignIndex > 0 ? (destination[..atSignIndex], destination[(atSignIndex + 1)..]) : (null, destination);
        if (isUri && user is not null) user = Uri.UnescapeDataString(user.Split(';')[0]);
        var close = rest.IndexOf(']', StringComparison.Ordinal);
        var colon = rest.LastIndexOf(':');
        // An IPv6 address can have a port only if it is in brackets.
        var hasPort = colon > close && (close > 0 || rest.IndexOf(':', StringComparison.Ordinal) == colon);
        var host = (hasPort ? rest[..colon] : rest).Trim('[', ']');
        if (host.Length == 0 || host.Contains("{{", StringComparison.Ordinal)) return null;
        if (!hasPort) return new(host, user, null);
        return ParsePort(rest[(colon + 1)..]) is { } port ? new(host, user, port) : null;
    }
}
