using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Scripts.Ssh;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors;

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

    /// <summary>The ID of a credential whose value is sent as the first line of standard input, before <see cref="InputScript"/>, or null.</summary>
    public string? PasswordCredentialId { get; init; }

    /// <summary>The placeholder line in <see cref="InputScript"/> that is replaced with the secret variable assignments.</summary>
    public const string SecretsMarker = RemoteScriptBuilder.SecretsMarker;

    /// <summary>The step's files that <see cref="InputScript"/> asks for, in order. Each then follows on standard input.</summary>
    public ImmutableArray<InputFile> SentFiles { get; init; } = [];

    /// <summary>
    /// Whether a remote launcher reads <see cref="InputScript"/>. If so, the script is prefixed with its length and followed by the password
    /// and secrets as data.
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
