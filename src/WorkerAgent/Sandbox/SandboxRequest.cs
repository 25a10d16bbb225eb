using System.Buffers;
using System.Net;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// A secret that one step receives as a file. Its bytes exist only in this process's memory and the step's tmpfs, never on disk.
/// </summary>
internal sealed record CredentialFile(string Id, ReadOnlyMemory<byte> Content)
{
    /// <inheritdoc/>
    public override string ToString() => $"credential {Id}";
}

/// <summary>
/// An environment variable with a secret value. It is passed to the step's processes through an in-memory file, never through <c>argv</c>
/// or the worker's environment.
/// </summary>
internal sealed record SecretVariable(string Name, ReadOnlyMemory<byte> Value)
{
    /// <inheritdoc/>
    public override string ToString() => $"variable {Name}";
}
/// <summary>A step's network target, pinned to the address that its name resolved to when the step started.</summary>
internal sealed record PinnedNetworkTarget(string Host, IPAddress Address, int Port)
{
    /// <summary>
    /// Opens the connection through a tunnel instead of directly from the worker. If set, the address is used only inside the sandbox.
    /// </summary>
    internal Func<CancellationToken, Task<IProxyConnection>>? OpenTunnel { get; init; }

    /// <summary>Asks the step's side of a connection where it wants to go, and connects there. The address is then only inside the sandbox.</summary>
    internal Func<IProxyConnection, CancellationToken, Task<IProxyConnection>>? Negotiate { get; init; }

    /// <summary>
    /// The prefix of the server's expected greeting. If the server sends other text and disconnects, that text is reported as the error.
    /// </summary>
    internal string? ExpectedGreeting { get; init; }
}

/// <summary>
/// A worker folder or file that is mounted read-only in a sandbox, such as the worker's program for probes and connectors, or a step's
/// input file.
/// </summary>
internal sealed record ReadOnlyMount(string Source, string Target)
{
    /// <summary>Whether the source is a named pipe that the worker has created.</summary>
    internal bool IsPipe { get; init; }
}

/// <summary>A service of the worker that listens on a loopback address inside one sandbox. It stops when the sandbox's processes exit.</summary>
/// <param name="StartAsync">Starts the service on the listening socket, which it then owns.</param>
internal sealed record LoopbackService(IPEndPoint Endpoint, Func<System.Net.Sockets.Socket, Task<IAsyncDisposable>> StartAsync);

/// <summary>Describes one process tree to start in a sandbox.</summary>
internal sealed record SandboxRequest
{
    private static readonly SearchValues<char> FileNameChars = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_."
    );
    private static readonly SearchValues<char> VariableNameChars = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
    );

    internal required SandboxProfile Profile { get; init; }

    /// <summary>The command's arguments exactly as executed. They are never joined or parsed again.</summary>
    internal required ImmutableArray<string> Argv { get; init; }

    /// <summary>The folder on the worker that is mounted at <see cref="WorkMountPath"/>.</summary>
    internal required string WorkFolder { get; init; }

    /// <summary>
    /// The work folder's path inside the sandbox. With the machine's real root it is under <c>/run</c>, because no folder can be created in
    /// that root.
    /// </summary>
    internal string WorkMountPath => View == MachineView.Host ? "/run/cavra/work" : "/work";

    internal bool IsWorkFolderReadOnly { get; init; }

    /// <summary>A service that only this sandbox can reach. It is not a network target, so every profile allows it.</summary>
    internal LoopbackService? LoopbackService { get; init; }

    /// <summary>How much of the machine's file system the sandbox can see.</summary>
    internal MachineView View { get; init; }

    /// <summary>Whether the sandbox can see all of the machine's processes, not only its own.</summary>
    internal bool CanSeeAllProcesses { get; init; }

    /// <summary>The text files that the step's connector provides to the process.</summary>
    internal ImmutableArray<ConnectorFile> Files { get; init; } = [];

    /// <summary>The systemd units that the step may manage through the worker's service broker. A default array means no broker.</summary>
    internal ImmutableArray<string> Services { get; init; }

    /// <summary>Whether standard input is a pipe that the worker writes and closes. If false, standard input is empty.</summary>
    internal bool HasInput { get; init; }

    /// <summary>
    /// Whether the process holds an SSH connection. If so, it gets a folder for its control socket, and its credential files can be deleted
    /// after login. It cannot access the work folder or the step's writable paths.
    /// </summary>
    internal bool HoldsConnection { get; init; }

    /// <inheritdoc cref="ConnectorLaunch.BackgroundProgram"/>
    internal string? BackgroundProgram { get; init; }

    /// <summary>The working directory inside the sandbox.</summary>
    internal string Cwd { get; init; } = "/work";

    /// <summary>
    /// The machine paths that are mounted read-write at the same location. They have been validated by <see cref="WritablePathValidator"/>.
    /// </summary>
    internal ImmutableArray<string> Writable { get; init; } = [];

    /// <summary>The paths of <see cref="Writable"/> that are mounted read-only, because the step is read-only.</summary>
    internal ImmutableArray<string> ReadOnlyPaths { get; init; } = [];

    /// <summary>The host and port pairs that the sandbox may reach. Must be empty if the profile denies network access.</summary>
    internal ImmutableArray<PinnedNetworkTarget> Network { get; init; } = [];

    /// <summary>Whether the sandbox gets its own <c>/etc/hosts</c>. An SSH client that connects to an IP address does not need one.</summary>
    internal bool NeedsHostsFile => Network.Any(target => !HoldsConnection || !IPAddress.TryParse(target.Host, out _));

    /// <summary>
    /// Environment variables in addition to <c>PATH</c>, <c>HOME</c>, <c>LANG</c> and <c>TERM</c>. Their values reach only the step, not
    /// bwrap's <c>argv</c> or environment.
    /// </summary>
    internal ImmutableDictionary<string, string> Environment { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Environment variables whose values are secrets. The caller wipes them after the start.</summary>
    internal ImmutableArray<SecretVariable> SecretEnvironment { get; init; } = [];

    internal ImmutableArray<CredentialFile> Credentials { get; init; } = [];

    internal ImmutableArray<ReadOnlyMount> ReadOnlyMounts { get; init; } = [];

    /// <summary>The piped input that the sandbox keeps as a file in memory, or null.</summary>
    internal byte[]? PipedContent { get; init; }

    /// <summary>A directory on the worker that only this process or its run uses, mounted read-write.</summary>
    internal SandboxBindMount? Scratch { get; init; }

    /// <summary>
    /// A directory that is mounted as the read-only layer of an overlay. The process can write to the mount, but its changes stay in memory.
    /// </summary>
    internal ReadOnlyMount? Overlay { get; init; }

    /// <summary>The <c>argv[0]</c> of the bwrap processes, which lets a restarted worker find the sandboxes that a dead one left.</summary>
    internal required string Label { get; init; }

    /// <summary>
    /// Returns the reason why the request is unsafe to start, or null if it is valid. This repeats the planner's checks, because a NUL
    /// could inject a bwrap option and a crafted credential ID could escape its folder.
    /// </summary>
    internal string? Validate()
    {
        if (Argv.IsDefaultOrEmpty || Argv[0].Length == 0)
            return "the command is missing";
        if (Cwd.Length == 0 || Cwd[0] != '/')
            return "the working directory is not an absolute path";
        if (Argv.Concat(Writable).Concat(Environment.Values).Append(Cwd).Append(Label).Any(text => text.Contains('\0', StringComparison.Ordinal)))
            return "the command or its environment contains a NUL byte";
        if (
            Environment
                .Keys.Concat(SecretEnvironment.Select(variable => variable.Name))
                .Any(name => name.Length == 0 || char.IsAsciiDigit(name[0]) || name.AsSpan().ContainsAnyExcept(VariableNameChars))
        )
            return "a variable name is invalid";
        if (SecretEnvironment.Any(variable => variable.Value.Span.Contains((byte)0)))
            return "a secret variable contains a NUL byte";
        if (Files.Any(file => file.Name.Length is 0 or > 255 || file.Name[0] == '.' || file.Name.AsSpan().ContainsAnyExcept(FileNameChars)))
            return "a connector file has an invalid name";
        if (Credentials.Any(file => file.Id.Length is 0 or > 255 || file.Id[0] == '.' || file.Id.AsSpan().ContainsAnyExcept(FileNameChars)))
            return "a credential ID is not a valid file name";
        return Network.IsEmpty || Profile.AllowsNetwork ? null : $"profile {Profile.Name} does not allow network access";
    }
}

/// <summary>Thrown when a sandbox cannot be created as requested. The command has not run.</summary>
internal sealed class SandboxException(string control, string message) : Exception(message)
{
    /// <summary>The control that is missing or failed: one of <see cref="SandboxControlNames"/>, or <c>start</c>.</summary>
    internal string Control { get; } = control;

    /// <summary>Whether the failure was a timeout, as on an overloaded machine. A timeout does not mean that the control is broken.</summary>
    internal bool IsTimeout { get; init; }
}
