using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>
/// The base class for the ways that a step can run, such as SSH, SQL or HTTP. A connector defines the allowed runbook fields, the required
/// worker capabilities, the process to start and how to interpret its exit. Plans, gates, digests, locks, redaction, events and rollback
/// are independent of the connector. Connectors have no side effects: the worker starts the process that <see cref="CreateLaunch"/> describes.
/// </summary>
public abstract class StepConnector
{
    /// <summary>The value that selects this connector in a step's <c>connector</c> field.</summary>
    public abstract string Name { get; }

    /// <summary>Whether the connector runs on inventory hosts.</summary>
    public virtual bool RequiresHosts => false;

    /// <summary>
    /// Whether one process handles a whole batch of hosts and reports the status of each. Otherwise each host has its own process.
    /// </summary>
    public virtual bool HandlesMultipleHosts => false;

    /// <summary>Whether the step requires a folder that is stored with its runbook.</summary>
    public virtual bool RequiresFolder => false;

    /// <summary>Whether the step can have a folder that is stored with its runbook.</summary>
    internal virtual bool SupportsFolder => RequiresFolder;

    /// <summary>Whether the connector's commands can produce files to save as artifacts.</summary>
    internal virtual bool SupportsArtifacts => true;

    /// <summary>
    /// Returns the arguments that one process shares across all of its hosts, which therefore cannot contain per-host values.
    /// </summary>
    internal virtual IEnumerable<string> GetHostIndependentArguments(StepCommand command) => [];

    /// <summary>Whether the connector's commands can contain inputs of type <c>list</c>.</summary>
    internal virtual bool SupportsListInputs => true;

    /// <summary>
    /// Returns whether list inputs are allowed inside this argument, because the connector's own syntax supports lists there.
    /// </summary>
    /// <param name="argument">The argument, with templates unexpanded.</param>
    /// <param name="isList">Returns whether the named input is a list.</param>
    internal virtual bool AllowsListsInArgument(string argument, Func<string, bool> isList) => false;

    /// <summary>The capabilities that workers advertise automatically for this connector.</summary>
    public virtual ImmutableArray<BuiltInCapability> BuiltInCapabilities => [];

    /// <summary>Returns the capabilities that a worker needs to run the step.</summary>
    public virtual ImmutableArray<string> GetRequiredCapabilities(PlannedStep step) => [];

    /// <summary>Validates a step as written in the runbook and returns the field and message of each error.</summary>
    internal virtual IEnumerable<(string Field, string Message)> ValidateStep(RunbookStep step) => [];

    /// <summary>
    /// Substitutes input values into the command. A connector with its own command syntax overrides this to escape the values.
    /// </summary>
    public virtual StepCommand SubstituteInputs(StepCommand command, IReadOnlyDictionary<string, string> inputs) =>
        InputSubstitution.SubstituteInputs(command, inputs);

    /// <summary>Rewrites the step's commands to pass inputs with their declared types, if the connector's program has types.</summary>
    internal virtual RunbookStep AddInputTypes(RunbookStep step, Runbook runbook) => step;

    /// <summary>Returns the equivalent command line for policy evaluation, such as a <c>curl</c> call for an HTTP step.</summary>
    public virtual StepCommand ToPolicyCommand(StepCommand command) => command;

    /// <summary>
    /// Returns the <c>host:port</c> destinations that the command connects to. They are displayed and approved with the step.
    /// </summary>
    public virtual ImmutableArray<string> GetNetworkDestinations(StepCommand command) => [];

    /// <summary>
    /// Returns the <c>host:port</c> destinations needed to reach these hosts, for connectors that run the step author's own program to
    /// connect.
    /// </summary>
    public virtual ImmutableArray<string> GetHostEndpoints(ImmutableArray<PlannedHost> hosts) => [];

    /// <summary>Returns the user that policy assumes the step runs as on its hosts.</summary>
    /// <param name="become">The user that the step specifies, if any.</param>
    public virtual string? GetEffectiveUser(string? become) => become;

    /// <summary>Returns an additional notice to display with a planned step, or null.</summary>
    public virtual NamedValue? GetDisplayNotice(PlannedStep step) => null;

    /// <summary>Returns an error message if the command is invalid after input substitution, or null.</summary>
    public virtual string? ValidateCommand(StepCommand command) => null;

    /// <summary>
    /// Returns an error message if an input value would make the command act on something other than what the author wrote, or null.
    /// </summary>
    /// <param name="template">The command, with templates unexpanded.</param>
    /// <param name="inputs">The value of each template.</param>
    public virtual string? ValidateInputValues(StepCommand template, IReadOnlyDictionary<string, string> inputs) =>
        ArgumentInjectionValidator.ValidateValues(template, inputs);

    /// <summary>Describes the process that the worker must start to run one command of the step.</summary>
    public abstract ConnectorLaunch CreateLaunch(ConnectorCall call);

    /// <summary>
    /// Interprets how the process ended when its exit code alone is not enough. Returns null if the exit code determines the outcome. Also
    /// called when the worker stopped the step (<see cref="ConnectorExitResult.StopCause"/>), because remote work can continue after the local
    /// process exits.
    /// </summary>
    public virtual ConnectorFailure? ClassifyFailure(ConnectorCall call, ConnectorExitResult exit) => null;
}

/// <summary>One command for a connector to run.</summary>
/// <param name="Command">The step's command, or the command of its rollback.</param>
/// <param name="Host">The target host, if the connector requires one.</param>
/// <param name="Nonce">An unguessable string for this call, used to distinguish the connector's own output from the command's output.</param>
public sealed record ConnectorCall(PlannedStep Step, StepCommand Command, PlannedHost? Host, string Nonce)
{
    /// <summary>The user that the command runs as on the host, or null for the login user.</summary>
    public string? Become { get; init; }

    /// <summary>Whether a process for several hosts runs the step's rollback.</summary>
    public bool IsRollback { get; init; }

    /// <summary>The hosts that one process handles, for a connector that supports several hosts per process.</summary>
    public ImmutableArray<PlannedHost> Hosts { get; init; } = [];

    /// <summary>The step's hosts in other batches that an earlier start of the process asked to reach.</summary>
    public ImmutableArray<PlannedHost> DelegateHosts { get; init; } = [];

    /// <summary>The hosts for which the process needs logins.</summary>
    public IEnumerable<PlannedHost> LoginHosts => Hosts.Concat(DelegateHosts);

    /// <summary>The host names of each process of this attempt, in order, including <see cref="Hosts"/>. Empty if there is no batch.</summary>
    public ImmutableArray<ImmutableArray<string>> Waves { get; init; } = [];

    /// <summary>
    /// The command for each entry of <see cref="Hosts"/>, if it uses per-host outputs of earlier steps. A default array means that all
    /// hosts share one command.
    /// </summary>
    public ImmutableArray<StepCommand> PerHostCommands { get; init; }

    /// <summary>The shell variables whose values the command reports for later steps.</summary>
    public ImmutableArray<string> SavedVariables { get; init; } = [];

    /// <summary>The environment variables that deliver secrets from earlier steps. They follow those of the step's credentials.</summary>
    public ImmutableArray<string> SecretVariables { get; init; } = [];
}

/// <summary>How much of the worker's machine is visible inside a sandbox.</summary>
public enum MachineView
{
    /// <summary>Only system programs and a copy of the public configuration are visible. Everything else is private to the step.</summary>
    Private,

    /// <summary>The real root file system is visible, read-only, along with the machine's processes, disks and logs.</summary>
    Host,
}

/// <summary>A read-only text file provided to the process. It must not contain secrets.</summary>
/// <param name="Name">The file name within <see cref="ConnectorLaunch.FilesDirectory"/>.</param>
public sealed record ConnectorFile(string Name, string Text);

/// <summary>Describes the process that the worker starts for a connector, in the sandbox of the step's profile.</summary>
public sealed record ConnectorLaunch
{
    /// <summary>The sandbox directory that contains <see cref="Files"/>.</summary>
    public const string FilesDirectory = "/run/cavra/connector";

    /// <summary>The sandbox directory that contains the step's credentials, one file each.</summary>
    public const string CredentialsDirectory = DeclaredCredentials.SandboxFolder;

    /// <summary>The program and its arguments. They must not contain secrets.</summary>
    public required ImmutableArray<string> Argv { get; init; }

    /// <summary>
    /// Whether the process is the worker's own executable acting as a client for this connector, with <see cref="Argv"/> as its arguments.
    /// It follows the contract of <see cref="RemoteClientConnector"/>.
    /// </summary>
    public bool UsesWorkerExecutable { get; init; }

    public MachineView View { get; init; }

    /// <summary>
    /// A script to write to standard input, which then stays open until the process exits or is stopped. If null, standard input is empty.
    /// The worker replaces <see cref="SecretsMarker"/> with assignments of the secret variables.
    /// </summary>
    public string? InputScript { get; init; }

    /// <summary>
    /// The script to send instead of <see cref="InputScript"/> if an older API server signed the certificate. Null if the scripts are identical.
    /// </summary>
    public string? LegacyInputScript { get; init; }

    /// <summary>The ID of a credential whose value is sent as the first line of standard input, before <see cref="InputScript"/>, or null.</summary>
    public string? PasswordCredentialId { get; init; }

    /// <summary>The placeholder line in <see cref="InputScript"/> that is replaced with the secret variable assignments.</summary>
    public const string SecretsMarker = "#cavra-secrets\n";

    /// <summary>
    /// The placeholder line in <see cref="InputScript"/> that is replaced with commands that create the step's files under <c>$cavra_files</c>.
    /// </summary>
    public const string FilesMarker = "#cavra-files\n";

    /// <summary>
    /// Whether a remote launcher reads <see cref="InputScript"/>. If so, the script is prefixed with its length and followed by the password,
    /// files and secrets as data.
    /// </summary>
    public bool UsesRemoteLauncher { get; init; }

    /// <summary>The <c>host:port</c> destinations that the process needs in addition to those that the step lists.</summary>
    public ImmutableArray<string> Network { get; init; } = [];

    /// <summary>The routes to hosts that the process reaches through jump hosts.</summary>
    public ImmutableArray<ConnectorRoute> Routes { get; init; } = [];

    /// <summary>The step's credentials that are hidden from the process and used only for the logins in <see cref="Routes"/>.</summary>
    public ImmutableArray<string> WithheldCredentials { get; init; } = [];

    /// <summary>
    /// The systemd units that the process may change. It can read the state of all units. A default array means no access to systemd.
    /// </summary>
    public ImmutableArray<string> Services { get; init; }

    /// <summary>The read-only files provided to the process.</summary>
    public ImmutableArray<ConnectorFile> Files { get; init; } = [];

    /// <summary>The sandbox path of an empty directory on the worker's disk that is deleted when the process ends, or null.</summary>
    public string? ScratchDirectory { get; init; }

    /// <summary>
    /// The sandbox path at which the worker may mount the step's folder, already unpacked, or null. If it does, the process gets neither the
    /// folder's archive nor <see cref="ScratchDirectory"/>.
    /// </summary>
    public string? UnpackedFolderPath { get; init; }

    /// <summary>
    /// The name of a program that the process leaves running on purpose, or null. When the process exits, the worker kills that program at
    /// once instead of waiting for it.
    /// </summary>
    public string? BackgroundProgram { get; init; }

    /// <summary>The directory in which the process starts, or null for the step's working directory.</summary>
    public string? StartDirectory { get; init; }

    /// <summary>
    /// The shared connection over which the command starts, if the process only holds that connection open. Null if the process runs the
    /// command itself.
    /// </summary>
    public ConnectorConnection? Connection { get; init; }

    /// <summary>
    /// Whether the process reports the status of each host. If so, standard output lines that start with <see cref="ConnectorCall.Nonce"/>
    /// and a space are JSON objects, and closing the process's input pipe asks it to stop.
    /// </summary>
    /// <remarks>
    /// Each object has <c>host</c> and any of: <c>text</c> (a message to display), <c>busy</c> (a task is running), <c>ran</c> (a task
    /// ran), or <c>end</c> (<c>ok</c>, <c>failed</c>, <c>unreachable</c>, <c>stopped</c> or <c>waiting</c>) with <c>detail</c>. The rest of
    /// a long text arrives as <c>omitted</c>, followed by <c>truncated</c>. A process that reports only <c>needs</c> (the name of a host in
    /// another batch) is started once more, with those hosts in <see cref="ConnectorCall.DelegateHosts"/>. Lines that start with the
    /// nonce and <c>-file</c> carry files to save as artifacts.
    /// </remarks>
    public bool ReportsPerHostStatus { get; init; }

    /// <summary>The markers that delimit the command's output, or null if the output is not delimited.</summary>
    public CommandOutputMarkers? Marks { get; init; }
}

/// <summary>
/// A connection that the commands of one session reuse in sequence. Its process prints output once connected and then accepts commands on
/// its control socket, as the OpenSSH client does.
/// </summary>
/// <param name="Command">The remote command to start. It reads <see cref="ConnectorLaunch.InputScript"/>.</param>
/// <param name="Hops">The logins in order, ending with the login to the target host.</param>
public sealed record ConnectorConnection(string Command, ImmutableArray<ConnectorLogin> Hops)
{
    /// <summary>Whether the final login is valid for only one command, as with a certificate login.</summary>
    public bool IsSingleUse => Hops[^1].NeedsCertificate;

    /// <summary>The distinct key credentials that the logins need.</summary>
    public ImmutableArray<string> KeyCredentialIds => [.. Hops.Select(login => login.KeyCredentialId).Distinct(StringComparer.Ordinal)];

    /// <summary>A sandbox directory that is private to the connection's process.</summary>
    public const string SocketDirectory = "/run/cavra/connection";

    /// <summary>The file name of the control socket.</summary>
    public const string SocketFileName = "control";
}

/// <summary>A login to one host, held open by a dedicated process. All connections that pass through the host share it.</summary>
/// <param name="Host">The host's name in the inventory.</param>
/// <param name="Address">The host's address as seen from the previous hop, or from the worker for the first hop.</param>
/// <param name="KeyCredentialId">The only credential that the process receives. It is available as a file until the login completes.</param>
public sealed record ConnectorLogin(string Host, string Address, int Port, string KeyCredentialId)
{
    /// <summary>The program and its arguments. They must not contain secrets.</summary>
    public required ImmutableArray<string> Argv { get; init; }

    /// <summary>The read-only files provided to the login process.</summary>
    public required ImmutableArray<ConnectorFile> Files { get; init; }

    /// <summary>Whether the login needs a certificate for <see cref="KeyCredentialId"/>. In that case the worker generates the key itself.</summary>
    public bool NeedsCertificate { get; init; }

    /// <summary>Returns the maximum number of attempts, given the output of a failed login. Returns 1 if a retry cannot succeed.</summary>
    public required Func<string, int> GetMaxAttempts { get; init; }

    /// <summary>
    /// The expected start of the server's banner. If a server sends other text and disconnects, that text is the error message.
    /// </summary>
    public required string BannerPrefix { get; init; }
}

/// <summary>
/// The markers that delimit a command's output within the streams of a connector's process. Text before <paramref name="Begin"/> comes from
/// the connector. On standard error, <paramref name="End"/> is followed by the exit code and a line feed.
/// </summary>
public sealed record CommandOutputMarkers(string Begin, string End);

/// <summary>Describes how a connector's process ended.</summary>
/// <param name="ExitCode">The process's exit code, or null if it was killed.</param>
/// <param name="CommandStarted">Whether the start marker was seen. Always true if the connector uses no markers.</param>
/// <param name="CommandExitCode">The command's exit code, read after the end marker, or null if none was seen.</param>
/// <param name="ConnectorOutput">The process's standard error outside the markers, limited to 8 KiB.</param>
public sealed record ConnectorExitResult(int? ExitCode, bool CommandStarted, int? CommandExitCode, string ConnectorOutput)
{
    /// <summary>
    /// A status code above 255 that the connector's script printed after the end marker, for an outcome that an exit code cannot express.
    /// Null if there is none.
    /// </summary>
    public int? ScriptStatus { get; init; }

    /// <summary>The tail of the command's own standard error. Empty if the connector uses no markers.</summary>
    public string CommandErrorTail { get; init; } = "";

    /// <summary>The text that the connector's script printed after the exit code.</summary>
    public string ScriptReport { get; init; } = "";

    /// <summary>Whether the command was sent to the remote side. If so, it may have run even if no output was received.</summary>
    public bool WasSent { get; init; }

    /// <summary>The name of the jump host at which the connection failed. Null if it is unknown or was the target host.</summary>
    public string? FailedJumpHost { get; init; }

    /// <summary>The last non-empty line of <see cref="ConnectorOutput"/>, or null.</summary>
    public string? LastOutputLine =>
        ConnectorOutput.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).LastOrDefault();

    /// <summary>Whether the process reported a status for the host, or for any host if the call covers several.</summary>
    public bool HasHostStatus { get; init; } = true;

    /// <summary>The reason that the worker stopped the step early, if it did.</summary>
    public StepStopCause StopCause { get; init; }

    /// <summary>The reason to report if this result leaves the step's outcome unknown.</summary>
    public StepReason ReasonWhenUnknown => StopCause switch
    {
        StepStopCause.TimeLimit => StepReason.Timeout,
        StepStopCause.Request => StepReason.Cancelled,
        _ => StepReason.ConnectionLost,
    };

    /// <summary>Whether the process exited in time after it was asked to stop. If false, it was killed.</summary>
    public bool StoppedGracefully { get; init; }

    /// <summary>
    /// The reason that the process's last connection never reached its target, although it appeared to the process to succeed. Null if it
    /// did reach the target.
    /// </summary>
    public string? ConnectError { get; init; }

    /// <summary>A description of work that the worker started for the step outside its sandbox and cannot stop, or null.</summary>
    public string? UnfinishedWork { get; init; }
}

/// <summary>The reason that a worker stopped a step.</summary>
public enum StepStopCause
{
    /// <summary>The worker did not stop the step.</summary>
    None,

    /// <summary>The step timed out.</summary>
    TimeLimit,

    /// <summary>A stop was requested.</summary>
    Request,
}

/// <summary>Explains why a connector's command did not complete normally.</summary>
/// <param name="Outcome">The known effect of the command.</param>
/// <param name="Reason">The stable reason code.</param>
/// <param name="Detail">A user-facing explanation. It must not contain secrets.</param>
public sealed record ConnectorFailure(StepOutcome Outcome, StepReason Reason, string Detail);
