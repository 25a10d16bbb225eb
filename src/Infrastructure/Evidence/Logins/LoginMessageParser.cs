using System.Text.RegularExpressions;

namespace Cavra.Actors.Evidence.Logins;

/// <summary>Parses log messages from OpenSSH, Dropbear, PAM, sudo and sudo-rs.</summary>
internal static partial class LoginMessageParser
{
    private const int MaxCommandLength = 200;
    private const RegexOptions DefaultRegexOptions = RegexOptions.CultureInvariant | RegexOptions.Singleline;

    private static readonly LoginMessage UnparsedMessage = new(LoginMessageKind.Unparsed);

    // PAM sessions of these services either belong to a login that is logged separately or are not started by a person.
    private static readonly string[] IgnoredServices = ["su", "cron", "atd", "systemd", "runuser", "polkit", "chfn", "chsh", "ftp", "samba"];

    /// <summary>Parses a message; returns null if it is irrelevant to the audit.</summary>
    public static LoginMessage? Parse(SyslogLine line)
    {
        if (RepeatedMessageRegex.Match(line.Text) is not { Success: true } repeated)
            return ParseSingleMessage(line);
        var message = ParseSingleMessage(line with { Text = repeated.Groups["text"].Value.Trim() });
        return message?.Kind is LoginMessageKind.Login or LoginMessageKind.Sudo
            ? message with { Description = $"{message.Description} (repeated {repeated.Groups["count"].Value} times)" }
            : message;
    }

    /// <summary>Returns whether a line in an unknown format might record a login or a sudo command.</summary>
    public static bool MayBeRelevant(string line) => RelevantLineRegex().IsMatch(line);

    // Classify by the message text, because containers and log relays can change the program name.
    private static LoginMessage? ParseSingleMessage(SyslogLine line)
    {
        if (PamSessionRegex.Match(line.Text) is { Success: true } session)
            return ParsePamSession(session, line.ProcessId);
        if (SshAcceptedRegex.Match(line.Text) is { Success: true } accepted)
            return ParseLogin(accepted, line.ProcessId);
        if (DropbearLoginRegex.Match(line.Text) is { Success: true } dropbear)
            return ParseLogin(dropbear, line.ProcessId);
        if (SudoCommandRegex.Match(line.Text) is { Success: true } sudo)
            return ParseSudo(sudo);
        if (DisconnectRegex.Match(line.Text) is { Success: true } disconnect)
            return new(LoginMessageKind.Logout) { Origin = disconnect.Groups["from"].Value, Port = ParsePort(disconnect) };
        if (line.Program is "sudo" or "sudo-rs" or "sudoedit" or "sudo.ws") return SudoDiagnosticRegex.IsMatch(line.Text) ? null : UnparsedMessage;
        if (!line.Program.StartsWith("ssh", StringComparison.Ordinal)) return EmbeddedLoginMessageRegex.IsMatch(line.Text) ? UnparsedMessage : null;
        return MayBeRelevant(line.Text) && !SshDiagnosticRegex.IsMatch(line.Text) ? UnparsedMessage : null;
    }

    private static LoginMessage? ParsePamSession(Match match, string processId)
    {
        var service = match.Groups["service"].Value;
        if (IgnoredServices.Any(s => service.StartsWith(s, StringComparison.Ordinal))) return null;
        var kind = match.Groups["closed"].Success ? LoginMessageKind.Logout
            : service.StartsWith("sshd", StringComparison.Ordinal) ? LoginMessageKind.SshSessionOpened
            : LoginMessageKind.Login;
        return new(kind) { Account = match.Groups["user"].Value, Origin = service, ProcessId = processId };
    }

    private static LoginMessage ParseLogin(Match match, string processId)
    {
        var (method, detail) = (match.Groups["method"].Value, match.Groups["detail"].Value);
        var key = method == "publickey" ? PublicKeyDetailRegex.Match(detail) : Match.Empty;
        return new(LoginMessageKind.Login)
        {
            Account = match.Groups["user"].Value,
            Origin = match.Groups["from"].Value,
            Port = ParsePort(match),
            ProcessId = processId,
            UsesKey = method is "publickey" or "Pubkey",
            Description = key.Success ? key.Groups["key"].Value : detail.Length > 0 ? $"{method} ({detail})" : method,
            CertificateKeyId = key.Groups["id"].Value,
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

    private static BoundedRegex RepeatedMessageRegex => field ??= new(
        @"^message repeated (?<count>[0-9]+) times: \[(?<text>.*?)\]?$", DefaultRegexOptions);

    private static BoundedRegex SshAcceptedRegex => field ??= new(
        @"^Accepted (?<method>\S+) for (?<user>.+?) from (?<from>\S+) port (?<port>[0-9]{1,5})(?: ssh2?)?(?:: (?<detail>.*?))?(?: \[\w+\])?$",
        DefaultRegexOptions);

    private static BoundedRegex PublicKeyDetailRegex => field ??= new(
        @"^(?<key>\S+ \S+)(?: ID (?<id>.*) \(serial (?<serial>[0-9]+)\) CA .*)?$", DefaultRegexOptions);

    private static BoundedRegex DropbearLoginRegex => field ??= new(
        @"^(?<method>\w+)(?: password)? auth succeeded for '(?<user>.+?)'(?: with (?<detail>.+))? from (?<from>\S+):(?<port>[0-9]{1,5})$",
        DefaultRegexOptions);

    private static BoundedRegex DisconnectRegex => field ??= new(
        @"^(?:(?:Disconnected from|Received disconnect from|Connection (?:closed|reset) by|Timeout, client not responding from) (?:user .+? )?"
            + @"(?<from>\S+) port |Exit \(.+?\) from <(?<from>\S+):)(?<port>[0-9]{1,5})\b",
        DefaultRegexOptions);

    private static BoundedRegex PamSessionRegex => field ??= new(
        @"^pam_unix\((?<service>[^:)]+):session\): session (?:opened|(?<closed>closed)) for user (?<user>.+?)(?:\(uid=[0-9]+\))?(?: by\b.*)?$",
        DefaultRegexOptions);

    // Without a terminal, sudo omits the TTY field and sudo-rs leaves two spaces.
    private static BoundedRegex SudoCommandRegex => field ??= new(
        @"^(?<user>[^:]+?) : +(?:(?<problem>[^;=]+?) ; +)?(?:[A-Z]+=[^;]*; +)*?PWD=.*? ; USER=(?<as>[^;]+?) ; (?>.*?COMMAND=)(?<command>.*)$",
        DefaultRegexOptions);

    // Matches sudo messages that are known not to record a command. Every other unparsed sudo message is reported.
    private static BoundedRegex SudoDiagnosticRegex => field ??= new(
        @"^(?:pam_\w+[(:]|PAM |[^:]+ : \(command continued\) |(?:[^:]+ : )?(?:unable to (?:resolve host|send audit message|dlopen)"
            + @"|pam_\w+[(:]|problem with defaults entries|unknown defaults entry|account validation failure)|ldap_\w+|nss_ldap:|warning: "
            + @"|Session records file|Could not (?:get|update|use) )",
        DefaultRegexOptions);

    // Matches key lookups at `LogLevel VERBOSE`, and failed attempts, where any remote client can choose the username.
    private static BoundedRegex SshDiagnosticRegex => field ??= new(
        @"^(?:Accepted (?:key \S+ \S+ found at |certificate ID ""|\S+ public key \S+ from )|debug[0-9]: |[Ii]nvalid user |Failed |Postponed |Partial "
            + @"|Disconnect|Connection |Bad protocol |Starting session: |input_userauth_request: |error: |pam_\w+\(sshd:auth\))",
        DefaultRegexOptions);

    [GeneratedRegex(
        @"(?i:\baccepted\b)|\bsudo(?:-rs|edit)?\b|\bCOMMAND=|\bauth succeeded\b|\bsession opened for\b", DefaultRegexOptions, Timeout.Infinite)]
    private static partial Regex RelevantLineRegex();

    private static BoundedRegex EmbeddedLoginMessageRegex => field ??= new(
        @"\bAccepted \S+ for |\bsshd\S*:? +Accepted\b|\bauth succeeded for\b|; COMMAND=|\bsudo(?:\[[0-9]+\])?: .* : ",
        DefaultRegexOptions);
}
