using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Sudo;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Scripts.Ssh;

/// <summary>Describes how a command runs as another user on its host, using sudo or doas without a terminal.</summary>
/// <param name="Account">The user to run as.</param>
/// <param name="HasPassword">Whether sudo may ask for a password, which is then the first line of the input.</param>
/// <param name="Variables">The names of the variables that hold the step's credentials.</param>
internal sealed record PrivilegeEscalation(
    string Account, BecomeMethod Method, bool HasPassword, ImmutableArray<string> Variables, StepCommand Command)
{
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
            HasSecrets = !call.SecretVariables.IsEmpty || call.Step.Credentials.Any(IsSecretVariable),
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

    /// <summary>Whether secrets pass through sudo, which must therefore not log them.</summary>
    public bool HasSecrets { get; init; }

    /// <summary>The preferred directory for the input files of an argument list, or null to use a random one.</summary>
    public string? InputFolder { get; init; }

    /// <summary>The name of the escalation program: <c>sudo</c> or <c>doas</c>.</summary>
    public string Program => Method.ToWireName();

    /// <summary>The command that is started on the host to read the rest of the input.</summary>
    public string ShellCommand => Method == BecomeMethod.Sudo ? SudoScriptBuilder.GetShellCommand(this)
        : UsesShell ? $"{CommandPrefix} /bin/sh"
        : "/bin/sh";

    /// <summary>The words that precede a command for which no password is sent.</summary>
    public string CommandPrefix => $"{Program} -n -u {Account} --";

    /// <summary>The <c>--preserve-env</c> option for the credential variables, with a leading space. Empty if it is not needed.</summary>
    public string PreserveEnvOption => UsesShell || Variables.IsEmpty ? "" : $" --preserve-env={string.Join(',', Variables)}";

    /// <summary>The requests to Cavra's own scripts travel like credentials, but have no ID.</summary>
    private static bool IsSecretVariable(CredentialUse use) => use is { Env: not null, Id.Length: > 0 };
}
