using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Scripts;
using Cavra.Actors.Hosts.Sudo;
using Cavra.Actors.Operations;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>Describes how a command runs as another user on its host, using sudo or doas without a terminal.</summary>
/// <param name="Account">The user to run as.</param>
/// <param name="HasPassword">Whether sudo may ask for a password, which is then the first line of the input.</param>
/// <param name="Variables">The names of the variables that hold the step's credentials.</param>
internal sealed record PrivilegeEscalation(
    string Account, BecomeMethod Method, bool HasPassword, ImmutableArray<string> Variables, StepCommand Command)
{
    // sudo runs an askpass helper with the prompt as its argument. Here the helper is `cat` and the prompt is a FIFO that yields the
    // password once. The password therefore appears in no argument, environment variable or file, and a wrong password causes one failed
    // login instead of three. This text passes through the user's login shell, so keep it to one line without embedded single quotes. The C
    // shell would expand an exclamation mark, so it is written as octal 41.
    private const string AskPassTemplate = """
        /bin/sh -c 'IFS= read -r p; d=$(mktemp -d) && mkfifo "$d/in" || exit 1;
         (printf "%s\n" "$p" >"$d/in"; while :; do : >"$d/in"; done) </dev/null >/dev/null 2>&1 & eval "w=\$$(printf "\041")"; p=;
         trap "kill \$w; rm -rf \"\$d\"" EXIT; trap "exit 143" TERM;
         SUDO_ASKPASS=$(command -v cat); CAVRA_ASK=$d/in; export SUDO_ASKPASS CAVRA_ASK; COMMAND; exit $?'
        """;

    /// <summary>Returns the escalation for a call, or null if the command runs as the login user.</summary>
    public static PrivilegeEscalation? FromCall(ConnectorCall call) => call is { Become: { } account, Host: { } host } && account != host.User
        ? new PrivilegeEscalation(
            account,
            host.BecomeMethod,
            host.BecomeCredential is not null,
            [.. call.Step.Credentials.Select(c => c.Env).OfType<string>()],
            call.Command)
        {
            InputFolder = SudoRuleFormatter.GetInputFolder(host.User, account, call.Command),
            Scripts = call.Scripts,
            HasSecrets = call.Scripts.Supports(FormatFeature.SecretsThroughSudo)
                && (!call.SecretVariables.IsEmpty || call.Step.Credentials.Any(IsSecretVariable)),
        }
        : null;

    /// <summary>Returns the ID of the password for each sudo in the call's own text, or null if it needs none.</summary>
    internal static string? FindTypedSudoCredential(ConnectorCall call) =>
        call.Host is { SudoCredential: { } id } && FromCall(call) is null && TypedSudoScript.MentionsSudo(call.Command) ? id : null;

    /// <summary>
    /// Whether the command runs in a shell as the target user. Otherwise its exact arguments are passed to sudo, so that a host can allow
    /// only that command. doas needs a shell to pass credentials, because it silently drops environment variables.
    /// </summary>
    public bool UsesShell => NeedsShell(Command, Method, Variables.Length);

    /// <inheritdoc cref="UsesShell"/>
    public static bool NeedsShell(StepCommand command, BecomeMethod method, int variableCount) =>
        command.Shell || (method == BecomeMethod.Doas && variableCount > 0);

    public HostScriptVersion Scripts { get; init; } = HostScriptVersion.Current;

    /// <summary>Whether secrets pass through sudo, which must therefore not log them.</summary>
    public bool HasSecrets { get; init; }

    /// <summary>Whether to build the format level 6 script. Older API servers sign only that script, and older workers send it.</summary>
    public bool UsesFormatLevel6 { get; init; }

    /// <summary>Whether the watcher starts without inherited traps and ends silently. An older worker's script must not change.</summary>
    public bool IsolatesWatcher => Scripts.Supports(FormatFeature.IsolatedSudoWatcher) && !UsesFormatLevel6;

    /// <summary>Whether the target user enters a directory that the login user may not. An older worker's script must not change.</summary>
    public bool EntersPrivateDirectories => Scripts.Supports(FormatFeature.PrivateWorkingDirectories) && !UsesFormatLevel6;

    /// <summary>The preferred directory for the input files of an argument list, or null to use a random one.</summary>
    public string? InputFolder { get; init; }

    /// <summary>Whether <see cref="SudoScriptBuilder"/> starts the command.</summary>
    public bool UsesSudoScript => Method == BecomeMethod.Sudo && !UsesFormatLevel6;

    /// <summary>The name of the escalation program: <c>sudo</c> or <c>doas</c>.</summary>
    public string Program => Method.ToWireName();

    /// <summary>The command that is started on the host to read the rest of the input.</summary>
    public string ShellCommand
    {
        get
        {
            if (UsesSudoScript)
                return SudoScriptBuilder.GetShellCommand(this);
            var shell = UsesShell ? $"{CommandPrefix} /bin/sh" : "/bin/sh";
            return HasPassword ? AskPassTemplate.ReplaceLineEndings("").Replace("COMMAND", shell, StringComparison.Ordinal) : shell;
        }
    }

    /// <summary>The sudo or doas prefix that precedes the command's own arguments.</summary>
    public string CommandPrefix => Method == BecomeMethod.Doas ? $"doas -n -u {Account} --"
        : $"sudo {(HasPassword ? "-A -p \"$CAVRA_ASK\"" : "-n")} -u {Account}{PreserveEnvOption} --";

    /// <summary>
    /// The prefix that asks sudo whether a command is allowed, without running it. Null for doas, or if a password is required.
    /// </summary>
    public string? PermissionCheckPrefix => Method == BecomeMethod.Sudo && !HasPassword ? $"sudo -n -l -u {Account} --" : null;

    /// <summary>The <c>--preserve-env</c> option for the credential variables, with a leading space. Empty if it is not needed.</summary>
    public string PreserveEnvOption => UsesShell || Variables.IsEmpty ? "" : $" --preserve-env={string.Join(',', Variables)}";

    /// <summary>The requests to Cavra's own scripts travel like credentials, but have no ID.</summary>
    private static bool IsSecretVariable(CredentialUse use) => use is { Env: not null, Id.Length: > 0 };
}
