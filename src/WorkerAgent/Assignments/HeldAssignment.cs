using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Hosts.Connections;
using Cavra.Actors.WorkerAgent.Journal;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>The state of a session that is assigned to this worker. Guarded by the lock of <see cref="AssignmentManager"/>.</summary>
internal sealed class HeldAssignment(AssignFrame frame, ImmutableArray<PlannedStep> steps)
{
    private readonly Dictionary<(int Step, bool IsRollback, bool IsInspection), int> _highestAttempts = [];

    /// <summary>The assignment frame as stored in the journal, which omits the steps if the plan is stored separately.</summary>
    internal AssignFrame Frame { get; } = frame;

    /// <summary>Completes when the assignment is durable in the journal. Already completed if durability is not awaited.</summary>
    internal Task JournalWrite { get; init; } = Task.CompletedTask;

    /// <summary>The preflight result, or null if the preflight has not finished.</summary>
    internal PreflightFrame? Preflight { get; set; }

    /// <summary>Whether this process has started the preflight. False if only the previous worker process started it.</summary>
    internal bool IsPreflightStarted { get; set; }

    /// <summary>The running or queued command, if any. A session runs one command at a time.</summary>
    internal ActiveStepExecution? Current { get; set; }

    /// <summary>Completes when all work started for the session has finished.</summary>
    internal Task PendingWork { get; set; } = Task.CompletedTask;

    /// <summary>Whether the assignment was recovered from the previous worker process's journal.</summary>
    internal bool IsRecovered { get; init; }

    /// <summary>Whether to retain the work folder, because the session continues and may be reassigned to this worker.</summary>
    internal bool ShouldRetainFiles { get; set; }

    /// <summary>Whether the assignment is being released. No new commands start.</summary>
    internal bool IsClosing { get; set; }

    internal HostConnectionDemand ConnectionDemand { get; } = new(steps);

    internal PlannedStep? FindStep(int number) => steps.FirstOrDefault(step => step.Number == number);

    internal ImmutableArray<PlannedStep> GetStepsBefore(int number) => [.. steps.Where(step => step.Number < number)];

    internal ImmutableArray<PlannedStep> GetStepsAfter(int number) => [.. steps.Where(step => step.Number > number)];

    /// <summary>Records an attempt. Returns false if a later attempt of the step has already been seen.</summary>
    internal bool TryAdmitAttempt(StepKey key)
    {
        var slot = (key.Step, key.IsRollback, UnnumberedPreview.IsAttempt(key.Attempt));
        if (_highestAttempts.TryGetValue(slot, out var highest) && key.Attempt < highest)
            return false;
        _highestAttempts[slot] = key.Attempt;
        return true;
    }
}

/// <summary>A step command that is running or waiting to run.</summary>
internal sealed class ActiveStepExecution(StepKey key) : IDisposable
{
    internal StepKey Key { get; } = key;

    internal CancellationTokenSource StopSource { get; } = new();

    /// <inheritdoc cref="Execution.StepExecution.KillRequested"/>
    internal CancellationTokenSource KillSource { get; } = new();

    /// <summary>Whether the server has asked to stop this step, and waits for its result.</summary>
    internal bool IsStopRequested { get; set; }

    internal ImmutableArray<PlannedStep> EarlierSteps { get; init; } = [];

    /// <summary>The planned steps that follow this step.</summary>
    internal ImmutableArray<PlannedStep> LaterSteps { get; init; } = [];

    /// <summary>The SSH connections that the rest of the plan may use.</summary>
    internal HostConnectionDemand? ConnectionDemand { get; init; }

    /// <summary>Whether the session is pausing, so the step must not start on any more hosts.</summary>
    internal volatile bool IsPauseRequested;

    /// <summary>
    /// Whether the step was stopped by a worker shutdown instead of a cancellation. No result is sent; the next startup reports the outcome
    /// as unknown.
    /// </summary>
    internal bool IsAbandoned { get; set; }

    /// <summary>Whether the assignment was revoked. The session then expects no result for a command that has not started.</summary>
    internal volatile bool IsRevoked;

    /// <summary>Whether the command is waiting for a concurrency slot.</summary>
    internal volatile bool IsWaiting;

    /// <summary>Whether a heartbeat has reported that the command is waiting.</summary>
    internal bool IsWaitReported { get; set; }

    /// <summary>Whether the result has been sent. The server may then send the next command before this execution is cleaned up.</summary>
    internal volatile bool IsReported;

    /// <summary>The monotonic timestamp at which the command arrived.</summary>
    internal long ReceivedTimestamp { get; set; }

    /// <summary>Stops the step from starting on more hosts. Cancels it entirely if it is still waiting for a slot.</summary>
    internal void RequestPause()
    {
        IsPauseRequested = true;
        if (IsWaiting)
            StopSource.Cancel();
    }

    public void Dispose()
    {
        StopSource.Dispose();
        KillSource.Dispose();
    }
}
