using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Calls;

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
