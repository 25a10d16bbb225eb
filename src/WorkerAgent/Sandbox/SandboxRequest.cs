using System.Buffers;
using System.Net;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>A secret shown to one step as a file. Its bytes live in this process's memory and in the step's own tmpfs, never on disk.</summary>
internal sealed record CredentialFile(string Id, ReadOnlyMemory<byte> Content)
{
    /// <inheritdoc/>
    public override string ToString() => $"credential {Id}";
}

/// <summary>
/// An environment variable with a secret value. It reaches the step's own processes only, through a file in memory: never an argv, never this
/// process's environment.
/// </summary>
internal sealed record SecretVariable(string Name, ReadOnlyMemory<byte> Value)
{
    /// <inheritdoc/>
    public override string ToString() => $"variable {Name}";
}
/// <summary>A network target of a step: its name, and the one address that it had when the step started.</summary>
internal sealed record PinnedTarget(string Host, IPAddress Address, int Port)
{
    /// <summary>Connects to it in another way than from the worker; the address is then only its place inside the sandbox.</summary>
    internal Func<CancellationToken, Task<IConnectionSide>>? Through { get; init; }

    /// <summary>How it begins to speak. If it does not, and closes the connection, its words are the reason.</summary>
    internal string? Greeting { get; init; }
}

/// <summary>A folder or file of the worker's shown read-only: the program of its own probes and connectors, or a file that a step is given.</summary>
internal sealed record ToolFolder(string Source, string Target);

/// <summary>One process tree to start in a sandbox.</summary>
internal sealed record SandboxRequest
{
    private static readonly SearchValues<char> IdCharacters = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_."
    );
    private static readonly SearchValues<char> NameCharacters = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
    );

    internal required SandboxProfile Profile { get; init; }

    /// <summary>The command as it is executed, never joined or re-parsed.</summary>
    internal required ImmutableArray<string> Argv { get; init; }

    /// <summary>Host folder that is <see cref="WorkTarget"/> inside.</summary>
    internal required string WorkFolder { get; init; }

    /// <summary>Where the step finds its folder: on the real root no folder can be made, so there it stands below /run.</summary>
    internal string WorkTarget => View == MachineView.Host ? "/run/cavra/work" : "/work";

    /// <summary>What it shows of the machine.</summary>
    internal MachineView View { get; init; }

    /// <summary>Whether it sees the processes of the machine and not only its own.</summary>
    internal bool SeesProcesses { get; init; }

    /// <summary>Text files of the step's connector.</summary>
    internal ImmutableArray<ConnectorFile> Files { get; init; } = [];

    /// <summary>Units that it may change through the worker's service broker. Default: it has none.</summary>
    internal ImmutableArray<string> Services { get; init; }

    /// <summary>Whether standard input is a pipe that the worker writes and closes; else it is empty.</summary>
    internal bool HasInput { get; init; }

    /// <summary>Whether the process holds a connection: it has a folder for its control socket, and its credentials can be taken away.</summary>
    internal bool HoldsConnection { get; init; }

    /// <summary>Folder inside the sandbox to start in.</summary>
    internal string Cwd { get; init; } = "/work";

    /// <summary>Host paths bound read-write at the same place, already validated by <see cref="WritablePaths"/>.</summary>
    internal ImmutableArray<string> Writable { get; init; } = [];

    /// <summary>The paths of <see cref="Writable"/> that are mounted read-only, because the step is read-only.</summary>
    internal ImmutableArray<string> ReadOnlyPaths { get; init; } = [];

    /// <summary>What it reaches of the network, each host and port by itself. Refused when the profile gives none.</summary>
    internal ImmutableArray<PinnedTarget> Network { get; init; } = [];

    /// <summary>Variables beyond PATH, HOME, LANG and TERM. Values reach only the step itself: not argv, not the environment of bwrap.</summary>
    internal ImmutableDictionary<string, string> Environment { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Variables whose values are secrets; the caller wipes them after the start.</summary>
    internal ImmutableArray<SecretVariable> SecretEnvironment { get; init; } = [];

    internal ImmutableArray<CredentialFile> Credentials { get; init; } = [];

    internal ImmutableArray<ToolFolder> Tools { get; init; } = [];

    /// <summary>Shown as argv[0] of the bwrap processes on the host, so that a restarted worker finds what a dead one left.</summary>
    internal required string Label { get; init; }

    /// <summary>
    /// What makes the request one that must not be started; null when it is good. The planner has checked all this; here a NUL would end an option of
    /// bwrap and begin the next one, and a strange credential id would be another place in the file system.
    /// </summary>
    internal string? Problem()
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
                .Any(name => name.Length == 0 || char.IsAsciiDigit(name[0]) || name.AsSpan().ContainsAnyExcept(NameCharacters))
        )
            return "a variable name is invalid";
        if (SecretEnvironment.Any(variable => variable.Value.Span.Contains((byte)0)))
            return "a secret variable contains a NUL byte";
        if (Files.Any(file => file.Name.Length is 0 or > 255 || file.Name[0] == '.' || file.Name.AsSpan().ContainsAnyExcept(IdCharacters)))
            return "a connector file has an invalid name";
        if (Credentials.Any(file => file.Id.Length is 0 or > 255 || file.Id[0] == '.' || file.Id.AsSpan().ContainsAnyExcept(IdCharacters)))
            return "a credential ID is not a valid file name";
        return Network.IsEmpty || Profile.AllowsNetwork ? null : $"profile {Profile.Name} does not allow network access";
    }
}

/// <summary>The sandbox could not be made as demanded; nothing ran.</summary>
internal sealed class SandboxException(string control, string message) : Exception(message)
{
    /// <summary>Which control is missing or failed: one of <see cref="SandboxControls"/>, or <c>start</c>.</summary>
    internal string Control { get; } = control;

    /// <summary>It took too long, as on an overloaded machine; that says nothing of the control.</summary>
    internal bool IsLate { get; init; }
}
