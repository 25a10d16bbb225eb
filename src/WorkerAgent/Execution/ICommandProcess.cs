using Cavra.Actors.Hosts;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>A running command: either a local sandboxed process, or a remote process on a connection shared with other commands.</summary>
internal interface ICommandProcess
{
    /// <summary>The command's standard input, if it is a pipe. The caller must close it.</summary>
    Stream? Input { get; }

    /// <summary>The command's standard output.</summary>
    Stream Output { get; }

    /// <summary>The command's standard error.</summary>
    Stream Error { get; }

    /// <summary>Whether the process started and is waiting for <see cref="Release"/>.</summary>
    bool IsWaitingForRelease { get; }

    /// <summary>The reason why the connection to the command failed, or null if it did not.</summary>
    string? FailureReason { get; }

    /// <summary>The host on the route that <see cref="FailureReason"/> refers to, if known.</summary>
    string? FailedHost => null;

    /// <summary>The SSH login of an earlier run that the command uses, if any.</summary>
    ReusedLogin? ReusedLogin => null;

    /// <summary>Completes when the command exits. The pipes may still hold unread output.</summary>
    Task<SandboxExitStatus> Completion { get; }

    /// <summary>Allows the command to start running.</summary>
    void Release();

    /// <summary>Kills the command immediately, along with its connection if it has one. Idempotent.</summary>
    void Kill();
}
