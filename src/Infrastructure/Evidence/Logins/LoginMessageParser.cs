using System.Text.RegularExpressions;

namespace Cavra.Actors.Evidence.Logins;

/// <summary>Parses log messages from OpenSSH, Dropbear, PAM, sudo and sudo-rs.</summary>
internal static partial class LoginMessageParser
{
    private const int MaxCommandLength = 200;
    private const RegexOptions Options = RegexOptions.CultureInvariant | RegexOptions.Singleline;

    private static readonly LoginMessage Unparsed = new(LoginMessageKind.Unparsed);

    // PAM sessions of these services either belong to a login that is logged separately or are not started by a person.
    private static readonly string[] IgnoredServices = ["su", "cron", "atd", "systemd", "runuser", "polkit", "chfn", "chsh", "ftp", "samba"];

    /// <summary>Parses a message; returns null if it is irrelevant to the audit.</summary>
    public static LoginMessage? Parse(LogLine line)
    {
        if (Repeated().Match(line.Text) is not { Success: true } repeated) return ParseSingle(line);
        var message = ParseSingle(line with { Text = repeated.Groups["text"].Value.Trim() });
        return message?.Kind is LoginMessageKind.Login or LoginMessageKind.Sudo
            ? message with { Description = $"{message.Description} (repeated {repeated.Groups["count"].Value} times)" }
            : message;
    }

    /// <summary>Returns whether a line in an unknown format might record a login or a sudo command.</summary>
    public static bool MayBeRelevant(string line) => RelevantLine().IsMatch(line);

    // Classify by the message text, because containers and log relays can change the program name.
    private static LoginMessage? ParseSingle(LogLine line)
    {
        if (PamSession().Match(line.Text) is { Success: true } session) return ParseSession(session, line.Process);
        if (Accepted().Match(line.Text) is { Success: true } accepted) return ParseLogin(accepted, line.Process);
        if (DropbearLogin().Match(line.Text) is { Success: true } dropbear) return ParseLogin(dropbear, line.Process);
        if (SudoCommand().Match(line.Text) is { Success: true } sudo) return ParseSudo(sudo);
        if (Disconnected().Match(line.Text) is { Success: true } end)
            return new(LoginMessageKind.Logout) { From = end.Groups["from"].Value, Port = ParsePort(end) };
        if (line.Program is "sudo" or "sudo-rs" or "sudoedit" or "sudo.ws") return SudoDiagnostic().IsMatch(line.Text) ? null : Unparsed;
        if (!line.Program.StartsWith("ssh", StringComparison.Ordinal)) return EmbeddedMessage().IsMatch(line.Text) ? Unparsed : null;
        return MayBeRelevant(line.Text) && !SshDiagnostic().IsMatch(line.Text) ? Unparsed : null;
    }

    private static LoginMessage? ParseSession(Match match, string process)
    {
        var service = match.Groups["service"].Value;
        if (IgnoredServices.Any(s => service.StartsWith(s, StringComparison.Ordinal))) return null;
        var kind = match.Groups["closed"].Success ? LoginMessageKind.Logout
            : service.StartsWith("sshd", StringComparison.Ordinal) ? LoginMessageKind.SshSessionOpened
            : LoginMessageKind.Login;
        return new(kind) { Account = match.Groups["user"].Value, From = service, Process = process };
    }

    private static LoginMessage ParseLogin(Match match, string process)
    {
        var (method, detail) = (match.Groups["method"].Value, match.Groups["detail"].Value);
        var key = method == "publickey" ? PublicKey().Match(detail) : Match.Empty;
        return new(LoginMessageKind.Login)
        {
            Account = match.Groups["user"].Value,
            From = match.Groups["from"].Value,
            Port = ParsePort(match),
            Process = process,
            UsesKey = method is "publickey" or "Pubkey",
            Description = key.Success ? key.Groups["key"].Value : detail.Length > 0 ? $"{method} ({detail})" : method,
            Certificate = key.Groups["id"].Value,
            Serial = key.Groups["serial"].Value,
        };
    }

    private static LoginMessage ParseSudo(Match match)
    {
        var command = match.Groups["command"].Value;
        if (command.Length > MaxCommandLength) command = command[..MaxCommandLength] + "...";
        var refusal = match.Groups["problem"] is { Success: true } problem ? $" ({problem.Value})" : "";
        var description = $"as {match.Groups["as"].Value}: {command}{refusal}";
        return new(LoginMessageKind.Sudo) { Account = match.Groups["user"].Value, Description = description };
    }

    private static int ParsePort(Match match) => int.Parse(match.Groups["port"].Value, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"^message repeated (?<count>[0-9]+) times: \[(?<text>.*?)\]?$", Options, 1000)]
    private static partial Regex Repeated();

    [GeneratedRegex(
        @"^Accepted (?<method>\S+) for (?<user>.+?) from (?<from>\S+) port (?<port>[0-9]{1,5})(?: ssh2?)?(?:: (?<detail>.*?))?(?: \[\w+\])?$",
        Options,
        1000)]
    private static partial Regex Accepted();

    [GeneratedRegex(@"^(?<key>\S+ \S+)(?: ID (?<id>.*) \(serial (?<serial>[0-9]+)\) CA .*)?$", Options, 1000)]
    private static partial Regex PublicKey();

    [GeneratedRegex(
        @"^(?<method>\w+)(?: password)? auth succeeded for '(?<user>.+?)'(?: with (?<detail>.+))? from (?<from>\S+):(?<port>[0-9]{1,5})$",
        Options,
        1000)]
    private static partial Regex DropbearLogin();

    [GeneratedRegex(
        @"^(?:(?:Disconnected from|Received disconnect from|Connection (?:closed|reset) by|Timeout, client not responding from) (?:user .+? )?"
            + @"(?<from>\S+) port |Exit \(.+?\) from <(?<from>\S+):)(?<port>[0-9]{1,5})\b",
        Options,
        1000)]
    private static partial Regex Disconnected();

    [GeneratedRegex(
        @"^pam_unix\((?<service>[^:)]+):session\): session (?:opened|(?<closed>closed)) for user (?<user>.+?)(?:\(uid=[0-9]+\))?(?: by\b.*)?$",
        Options,
        1000)]
    private static partial Regex PamSession();

    // Without a terminal, sudo omits the TTY field and sudo-rs leaves two spaces.
    [GeneratedRegex(
        @"^(?<user>[^:]+?) : +(?:(?<problem>[^;=]+?) ; +)?(?:[A-Z]+=[^;]*; +)*?PWD=.*? ; USER=(?<as>[^;]+?) ; (?>.*?COMMAND=)(?<command>.*)$",
        Options,
        1000)]
    private static partial Regex SudoCommand();

    // Matches sudo messages that are known not to record a command. Every other unparsed sudo message is reported.
    [GeneratedRegex(
        @"^(?:pam_\w+[(:]|PAM |[^:]+ : \(command continued\) |(?:[^:]+ : )?(?:unable to (?:resolve host|send audit message|dlopen)"
            + @"|pam_\w+[(:]|problem with defaults entries|unknown defaults entry|account validation failure)|ldap_\w+|nss_ldap:|warning: "
            + @"|Session records file|Could not (?:get|update|use) )",
        Options,
        1000)]
    private static partial Regex SudoDiagnostic();

    // Matches key lookups at `LogLevel VERBOSE`, and failed attempts, where any remote client can choose the username.
    [GeneratedRegex(
        @"^(?:Accepted (?:key \S+ \S+ found at |certificate ID ""|\S+ public key \S+ from )|debug[0-9]: |[Ii]nvalid user |Failed |Postponed |Partial "
            + @"|Disconnect|Connection |Bad protocol |Starting session: |input_userauth_request: |error: |pam_\w+\(sshd:auth\))",
        Options,
        1000)]
    private static partial Regex SshDiagnostic();

    [GeneratedRegex(@"(?i:\baccepted\b)|\bsudo(?:-rs|edit)?\b|\bCOMMAND=|\bauth succeeded\b|\bsession opened for\b", Options, 1000)]
    private static partial Regex RelevantLine();

    [GeneratedRegex(@"\bAccepted \S+ for |\bsshd\S*:? +Accepted\b|\bauth succeeded for\b|; COMMAND=|\bsudo(?:\[[0-9]+\])?: .* : ", Options, 1000)]
    private static partial Regex EmbeddedMessage();
}
