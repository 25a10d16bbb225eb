using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Journal;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>Makes the frames that tell of a run.</summary>
internal static class StepReports
{
    private const int LongestDetail = 4000;
    private const int MostExplained = 200;

    internal static StepStartedFrame Started(CommandFrame command, StepKey key) => new()
    {
        SessionId = command.SessionId,
        AssignmentId = command.AssignmentId,
        SessionIdempotencyKey = command.SessionIdempotencyKey,
        StepNumber = key.Step,
        Attempt = key.Attempt,
        IsRollback = key.IsRollback,
        IdempotencyKey = $"{key}/started",
        Traceparent = command.Traceparent,
    };

    internal static StepOutputFrame Output(CommandFrame command, StepKey key, OutputChunk chunk) => new()
    {
        SessionId = command.SessionId,
        AssignmentId = command.AssignmentId,
        StepNumber = key.Step,
        Attempt = key.Attempt,
        IsRollback = key.IsRollback,
        StreamSeq = chunk.Seq,
        ChunkType = chunk.Type,
        Data = chunk.Data,
        Host = chunk.Host,
        Hosts = chunk.Hosts,
        Traceparent = command.Traceparent,
    };

    internal static StepResultFrame Result(CommandFrame command, StepKey key, PlannedStep? step, StepEnd end) => new()
    {
        SessionId = command.SessionId,
        AssignmentId = command.AssignmentId,
        SessionIdempotencyKey = command.SessionIdempotencyKey,
        StepNumber = key.Step,
        Attempt = key.Attempt,
        IsRollback = key.IsRollback,
        IdempotencyKey = command.IdempotencyKey ?? key.ToString(),
        Traceparent = command.Traceparent,
        // The channel knows three outcomes; that nothing ran is told by the reason.
        Status = end.Outcome == StepOutcome.NotRun ? StepOutcome.Failed : end.Outcome,
        Reason = end.Reason,
        // Longer, the whole frame would be refused.
        Detail = end.Detail is { Length: > LongestDetail } detail ? detail[..LongestDetail] : end.Detail,
        ExitCode = end.ExitCode,
        ExecutionMs = end.ExecutionMs,
        Stdout = end.StdoutTail,
        Stderr = end.StderrTail,
        Truncated = end.Truncated,
        LastStreamSeq = end.LastStreamSeq,
        Redactions = end.Redactions.IsEmpty ? null : [.. end.Redactions.Select(count => new RedactionHit(count.Rule, count.Count))],
        SandboxProfile = step?.SandboxProfile,
        CredentialIds = end.CredentialIds,
        Outputs = end.Outputs,
        KeptFiles = end.KeptFiles,
        BlastRadius = step?.BlastRadius,
    };

    /// <summary>A run that had started when the worker before this one died: it may have done its work.</summary>
    internal static StepResultFrame Unknown(JournalStep step) => new()
    {
        SessionId = step.Session,
        AssignmentId = step.Key.Assignment,
        StepNumber = step.Key.Step,
        Attempt = step.Key.Attempt,
        IsRollback = step.Key.IsRollback,
        IdempotencyKey = step.Key.ToString(),
        Status = StepOutcome.Unknown,
        Reason = StepReason.WorkerLost,
        Detail = "the worker stopped while the step was running, so the outcome is unknown",
        Hosts = HostsOf(step),
    };

    /// <summary>What the journal knows of the hosts of a run: how it ended on each, where it was under way, and where it had not begun.</summary>
    private static ImmutableArray<HostProgress> HostsOf(JournalStep step)
    {
        if (step.Hosts.IsEmpty)
            return default;
        // With the reasons of very many hosts the frame would be too long.
        var hasRoom = step.Hosts.Length <= MostExplained;
        return
        [
            .. step.Hosts.Select(name => step.Begun.GetValueOrDefault(name) is { } known
                ? known with { Detail = hasRoom ? known.Detail : null }
                : NotBegun(name, hasRoom)),
        ];
    }

    private static HostProgress NotBegun(string host, bool isExplained) => new()
    {
        Host = host,
        State = StepState.Failed,
        Outcome = StepOutcome.NotRun,
        Reason = StepReason.WorkerLost,
        Detail = isExplained ? "the worker stopped before the step started on this host" : null,
    };

    /// <summary>A command of an assignment that is not held here, and that the journal says nothing of.</summary>
    internal static StepResultFrame NotHeld(CommandFrame command) => new()
    {
        SessionId = command.SessionId,
        AssignmentId = command.AssignmentId,
        SessionIdempotencyKey = command.SessionIdempotencyKey,
        StepNumber = command.StepNumber,
        Attempt = command.Attempt,
        IsRollback = command.IsRollback,
        IdempotencyKey = command.IdempotencyKey,
        Traceparent = command.Traceparent,
        Status = StepOutcome.Unknown,
        Reason = StepReason.WorkerLost,
        Detail = "the run is not assigned to this worker",
    };

    /// <summary>A command that this program failed at, by a fault of its own.</summary>
    internal static StepResultFrame Faulted(CommandFrame command, bool mayHaveRun) =>
        new()
        {
            SessionId = command.SessionId,
            AssignmentId = command.AssignmentId,
            SessionIdempotencyKey = command.SessionIdempotencyKey,
            StepNumber = command.StepNumber,
            Attempt = command.Attempt,
            IsRollback = command.IsRollback,
            IdempotencyKey = command.IdempotencyKey,
            Traceparent = command.Traceparent,
            Status = mayHaveRun ? StepOutcome.Unknown : StepOutcome.Failed,
            Reason = StepReason.SandboxError,
            Detail = mayHaveRun
                ? "the worker failed while the step was running, so the outcome is unknown (see the worker's log)"
                : "the worker failed before the step ran (see the worker's log)",
        };

    /// <summary>The result as a restarted worker reports it: output that was still on its way then is gone, so nothing waits for it.</summary>
    internal static StepResultFrame AfterRestart(JournalStep step, StepResultFrame result) =>
        result with { Truncated = result.Truncated || result.LastStreamSeq > 0, LastStreamSeq = 0, Hosts = HostsOf(step) };
}
