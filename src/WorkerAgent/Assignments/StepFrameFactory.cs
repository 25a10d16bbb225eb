using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Databases;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Journal;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>Creates the frames that report a step's start, output and result to the server.</summary>
internal static class StepFrameFactory
{
    private const int MaxDetailLength = 4000;
    private const int MaxHostsWithDetail = 200;

    internal static StepStartedFrame CreateStartedFrame(CommandFrame command, StepKey key) => new()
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

    internal static StepOutputFrame CreateOutputFrame(CommandFrame command, StepKey key, OutputChunk chunk) => new()
    {
        SessionId = command.SessionId,
        AssignmentId = command.AssignmentId,
        StepNumber = key.Step,
        Attempt = key.Attempt,
        IsRollback = key.IsRollback,
        StreamSeq = chunk.SequenceNumber,
        ChunkType = chunk.Type,
        Data = chunk.Data,
        Host = chunk.Host,
        Hosts = chunk.Hosts,
        KubernetesRequest = chunk.KubernetesRequest,
        FileChange = chunk.FileChange,
        RowChange = chunk.RowChange,
        Traceparent = command.Traceparent,
    };

    internal static StepResultFrame CreateResultFrame(CommandFrame command, StepKey key, PlannedStep? step, StepExecutionResult end) => new()
    {
        SessionId = command.SessionId,
        AssignmentId = command.AssignmentId,
        SessionIdempotencyKey = command.SessionIdempotencyKey,
        StepNumber = key.Step,
        Attempt = key.Attempt,
        IsRollback = key.IsRollback,
        IdempotencyKey = command.IdempotencyKey ?? key.ToString(),
        Traceparent = command.Traceparent,
        // The protocol has only three outcomes. A step that did not run is reported as failed, and the reason says why.
        Status = end.Outcome == StepOutcome.NotRun ? StepOutcome.Failed : end.Outcome,
        Reason = end.Reason,
        // Truncate the detail, or the server would reject the whole frame.
        Detail = end.Detail is { Length: > MaxDetailLength } detail ? detail[..MaxDetailLength] : end.Detail,
        ExitCode = end.ExitCode,
        IsUnchanged = end.IsUnchanged || DatabaseStepRules.IsUnchanged(step, end),
        IsPartial = end.IsPartial,
        Unsaved = end.Unsaved,
        Findings = end.Findings,
        HasCheckPassed = end.HasCheckPassed,
        IsPreviewComplete = IsPreviewComplete(command, step, end),
        ExecutionMs = end.ExecutionMs,
        Stdout = end.StdoutTail,
        Stderr = end.StderrTail,
        Truncated = end.Truncated,
        LastStreamSeq = end.LastStreamSeq,
        Redactions = end.Redactions.IsEmpty ? null : [.. end.Redactions.Select(count => new RedactionHit(count.Rule, count.Count))],
        SandboxProfile = step?.SandboxProfile,
        CredentialIds = end.CredentialIds,
        Outputs = end.Outputs,
        ShellChanges = end.ShellChanges,
        KeptFiles = end.Artifacts,
        BlastRadius = step?.BlastRadius,
    };

    /// <summary>Creates the result for a step that was running when the previous worker process died. The step may have taken effect.</summary>
    internal static StepResultFrame CreateUnknownResult(JournaledStepExecution step) => new()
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
        Hosts = GetHostProgress(step),
    };

    private static bool? IsPreviewComplete(CommandFrame command, PlannedStep? step, StepExecutionResult end)
    {
        var isPreview = step is { IsDryRun: true } || UnnumberedPreview.IsAttempt(command.Attempt);
        if (step is null || !isPreview || end.Outcome != StepOutcome.Succeeded)
            return null;
        if (end.HasPreviewGap)
            return false;
        // A retry leaves out the hosts that succeeded, and their gaps are not known here.
        var skipsHosts = !command.Hosts.IsDefaultOrEmpty && command.Hosts.Length < step.Hosts.Length;
        return skipsHosts ? null : true;
    }

    /// <summary>Returns each host's progress according to the journal: finished, running or not started.</summary>
    private static ImmutableArray<HostProgress> GetHostProgress(JournaledStepExecution step)
    {
        if (step.Hosts.IsEmpty)
            return default;
        // Omit per-host details if there are many hosts, to keep the frame within its size limit.
        var includeDetail = step.Hosts.Length <= MaxHostsWithDetail;
        return
        [
            .. step.Hosts.Select(name => step.StartedHosts.GetValueOrDefault(name) is { } progress
                ? progress with { Detail = includeDetail ? progress.Detail : null }
                : CreateNotStartedProgress(name, includeDetail)),
        ];
    }

    private static HostProgress CreateNotStartedProgress(string host, bool includeDetail) => new()
    {
        Host = host,
        State = StepState.Failed,
        Outcome = StepOutcome.NotRun,
        Reason = StepReason.WorkerLost,
        Detail = includeDetail ? "the worker stopped before the step started on this host" : null,
    };

    /// <summary>Creates the result for a command whose assignment this worker does not hold.</summary>
    internal static StepResultFrame CreateNotAssignedResult(CommandFrame command) => new()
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

    /// <summary>Creates the result for a command that failed because of an internal worker error.</summary>
    internal static StepResultFrame CreateWorkerFaultResult(CommandFrame command, bool mayHaveRun) =>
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

    /// <summary>
    /// Adjusts a stored result for reporting after a worker restart. Unsent output is lost, so the server must not wait for it.
    /// </summary>
    internal static StepResultFrame CreateRecoveredResult(JournaledStepExecution step, StepResultFrame result) =>
        result with { Truncated = result.Truncated || result.LastStreamSeq > 0, LastStreamSeq = 0, Hosts = GetHostProgress(step) };
}
