using System.Collections.Frozen;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Wrap.Ssh;

/// <summary>The command line of ssh or scp. Options that cannot change the destination are ignored.</summary>
internal sealed class SshArguments
{
    private const string SshValueLetters = "BbcDEeFIiJLlmOoPpQRSWw";
    private const string ScpValueLetters = "cDFiJloPSX";

    private static readonly FrozenSet<string> IgnoredSettings = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        """
        AddKeysToAgent AddressFamily BatchMode CertificateFile CheckHostIP Ciphers ClearAllForwardings Compression ConnectionAttempts ConnectTimeout
        ControlMaster ControlPersist GlobalKnownHostsFile GSSAPIAuthentication HashKnownHosts HostKeyAlgorithms HostKeyAlias
        IdentitiesOnly IdentityAgent IdentityFile KbdInteractiveAuthentication KexAlgorithms LogLevel MACs NumberOfPasswordPrompts
        PasswordAuthentication PreferredAuthentications PubkeyAcceptedAlgorithms PubkeyAcceptedKeyTypes PubkeyAuthentication RequestTTY
        ServerAliveCountMax ServerAliveInterval StrictHostKeyChecking TCPKeepAlive UpdateHostKeys UserKnownHostsFile VerifyHostKeyDNS
        """.Split([' ', '\n']));

    private readonly bool _isScp;

    private SshArguments(bool isScp) => _isScp = isScp;

    /// <summary>For ssh, the destination and the words of the command. For scp, the paths.</summary>
    internal List<string> Operands { get; } = [];

    internal string? User { get; private set; }

    internal string? Port { get; private set; }

    /// <summary>Whether the destination is reached through another host, from which an address can mean another machine.</summary>
    internal bool HasJump => (Jump ?? ProxyCommand) is not null;

    internal string? Jump { get => field == "none" ? null : field; private set; }

    internal string? ProxyCommand { get => field == "none" ? null : field; private set; }

    /// <summary>The socket of a shared connection.</summary>
    internal string? ControlPath { get; private set; }

    internal string? ConfigFile { get; private set; }

    internal bool HasNoInput { get; private set; }

    /// <exception cref="CliFailureException">An option cannot work through Cavra.</exception>
    internal static SshArguments Parse(IReadOnlyList<string> words, bool isScp)
    {
        var result = new SshArguments(isScp);
        foreach (var (letter, value) in Split(words, isScp, result.Operands))
            result.Apply(letter, value);
        return result;
    }

    /// <summary>Returns the options, and collects the operands. Like the real ssh, it also finds options right after the destination.</summary>
    internal static List<(char Letter, string? Value)> Split(IReadOnlyList<string> words, bool isScp, List<string> operands)
    {
        var options = new List<(char, string?)>();
        var rest = new Queue<string>(words);
        while (rest.TryDequeue(out var word) && word != "--")
        {
            if (word is ['-', _, ..])
            {
                options.AddRange(SplitWord(word, isScp ? ScpValueLetters : SshValueLetters, rest));
                continue;
            }

            operands.Add(word);
            if (isScp || operands.Count > 1)
                break;
        }

        operands.AddRange(rest);
        return options;
    }

    private static IEnumerable<(char, string?)> SplitWord(string word, string valueLetters, Queue<string> rest)
    {
        for (var index = 1; index < word.Length; index++)
        {
            if (!valueLetters.Contains(word[index], StringComparison.Ordinal))
            {
                yield return (word[index], null);
                continue;
            }

            var value = word[(index + 1)..];
            if (value.Length == 0 && !rest.TryDequeue(out value))
                throw new CliFailureException($"-{word[index]} needs a value.");
            yield return (word[index], value);
            yield break;
        }
    }

    private static CliFailureException CreateTunnelError(string option) => new(
        $"{option} needs a tunnel or a lasting connection, which Cavra does not have, so nothing was sent. Run the client on the host with "
            + $"`ssh HOST COMMAND`, or query a database with: {CliExecutable.Name} sql DATABASE 'SQL'");

    private void Apply(char letter, string? value)
    {
        switch (letter, _isScp)
        {
            case ('o', _):
                ApplySetting(value!);
                break;
            case ('l', false):
                User ??= value;
                break;
            case ('p', false) or ('P', true):
                Port ??= value;
                break;
            case ('J', _):
                Jump ??= value;
                break;
            case ('F', _):
                ConfigFile = value;
                break;
            case ('S', false):
                ControlPath = value;
                break;
            case ('n', false):
                HasNoInput = true;
                break;
            case ('4' or '6' or 'C' or 'c' or 'i' or 'q' or 'T' or 'v', _):
            case ('a' or 'e' or 'k' or 'M' or 'm' or 't' or 'x', false) or ('B' or 'l' or 'O' or 'r' or 's', true):
                break;
            case ('A' or 'D' or 'f' or 'g' or 'L' or 'N' or 'O' or 'R' or 's' or 'W' or 'w' or 'X' or 'Y', false):
                throw CreateTunnelError($"-{letter}");
            default:
                throw new CliFailureException($"Cavra does not support -{letter}, so nothing was sent. Leave it out.");
        }
    }

    private void ApplySetting(string setting)
    {
        var parts = setting.Split(['=', ' '], 2, StringSplitOptions.TrimEntries);
        var value = parts.ElementAtOrDefault(1) ?? "";
        switch (parts[0].ToUpperInvariant())
        {
            case "USER":
                User ??= value;
                break;
            case "PORT":
                Port ??= value;
                break;
            case "PROXYJUMP":
                Jump ??= value;
                break;
            case "PROXYCOMMAND":
                ProxyCommand ??= value;
                break;
            case "CONTROLPATH":
                ControlPath ??= value.Trim('"');
                break;
            case "STDINNULL":
                HasNoInput = value == "yes";
                break;
            case "FORWARDAGENT" or "FORWARDX11" when value == "no":
                break;
            case "FORWARDAGENT" or "FORWARDX11" or "LOCALFORWARD" or "REMOTEFORWARD" or "DYNAMICFORWARD" or "TUNNEL":
                throw CreateTunnelError($"-o {parts[0]}");
            case var name when !IgnoredSettings.Contains(name):
                throw new CliFailureException($"Cavra does not support -o {parts[0]}, so nothing was sent. Leave it out.");
        }
    }
}
