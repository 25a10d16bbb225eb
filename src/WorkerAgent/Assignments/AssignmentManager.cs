using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Journal;
using Cavra.Actors.WorkerAgent.Sandbox.Probes;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>
/// Tracks the sessions assigned to this worker and handles the server's frames for them. Frames are handled one at a time. Commands run
/// concurrently, at most one per session.
/// </summary>
internal sealed partial class AssignmentManager(
    StepJournal journal,
    FrameOutbox outbox,
    StepRunner runner,
    PreflightChecker preflight,
    WorkFolderManager folders,
    int maxAssignments,
    TimeProvider time,
    ILogger<AssignmentManager> logger
)
{
    private static readonly TimeSpan MinResendDelay = TimeSpan.FromMilliseconds(250);
    private readonly Lock _lock = new();
    private readonly Dictionary<AssignmentId, HeldAssignment> _assignments = [];
    private readonly JitteredBackoff _resendBackoff = new(Random.Shared);
    private TaskCompletionSource _empty = new();
    private int _isResendScheduled;

    /// <summary>Whether new assignments are rejected. Existing assignments run to completion.</summary>
    internal bool IsDraining { get; set; }

    /// <summary>Returns the worker state and held sessions for a heartbeat, and marks waiting commands as reported.</summary>
    internal (WorkerState State, ImmutableArray<HeldSession> Sessions) CaptureHeartbeatStatus()
    {
        lock (_lock)
        {
            var sessions = _assignments
                .Values.Select(held => new HeldSession(held.Frame.SessionId, held.Frame.AssignmentId, held.Current is { IsWaiting: true }))
                .ToImmutableArray();
            foreach (var assignment in _assignments.Values)
                if (assignment.Current is { IsWaiting: true } execution)
                    execution.IsWaitReported = true;
            var state = IsDraining ? WorkerState.Draining
                : sessions.IsEmpty ? WorkerState.Idle
                : _assignments.Values.Any(held => held.Current is not null) ? WorkerState.Executing
                : WorkerState.Assigned;
            return (state, sessions);
        }
    }

    /// <summary>Returns whether a step is waiting for a concurrency slot and no heartbeat has reported that yet.</summary>
    internal bool HasUnreportedWait()
    {
        lock (_lock)
            return _assignments.Values.Any(held => held.Current is { IsWaiting: true, IsWaitReported: false });
    }

    /// <summary>Returns whether any command, preflight or release is in progress.</summary>
    internal bool IsBusy()
    {
        lock (_lock)
            return _assignments.Values.Any(held => held.Current is not null || held.IsClosing || (held.IsPreflightStarted && held.Preflight is null));
    }

    /// <summary>Returns a task that completes when the worker holds no assignments.</summary>
    internal Task WaitUntilEmptyAsync()
    {
        lock (_lock)
        {
            if (_assignments.Count == 0)
                return Task.CompletedTask;
            if (_empty.Task.IsCompleted)
                _empty = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _empty.Task;
        }
    }

    /// <summary>
    /// Restores the assignments and unreported results of the previous worker process from the journal. Call before opening a channel.
    /// </summary>
    /// <param name="processesStopped">Whether all processes started by the previous worker are known to have exited.</param>
    internal void RecoverFromJournal(bool processesStopped)
    {
        foreach (var frame in journal.GetActiveAssignments())
            if (ResolveSteps(frame) is { } steps)
                _assignments[frame.AssignmentId] = new HeldAssignment(frame, steps) { IsRecovered = true };
        folders.DeleteStaleFolders(_assignments.Keys.ToHashSet());
        foreach (var step in journal.GetStepExecutions())
        {
            _assignments.GetValueOrDefault(step.Key.Assignment)?.TryAdmitAttempt(step.Key);
            if (step.Progress is not (StepProgress.Started or StepProgress.Ended))
                continue;
            var result = step.Result is { } storedResult
                ? StepFrameFactory.CreateRecoveredResult(step, storedResult)
                : StepFrameFactory.CreateUnknownResult(step) with { ProcessesStopped = processesStopped };
            LogStepRecovered(logger, step.Session.Value, step.Key.Step, step.Key.Attempt, result.Status);
            if (step.Result is null)
                AppendInBackground(new EndedRecord(step.Key, result));
            outbox.Enqueue(result);
        }
    }

    internal void HandleFrame(AgentFrame frame)
    {
        using var logScope = frame is SessionFrame sessionFrame ? BeginSessionLogScope(sessionFrame) : null;
        switch (frame)
        {
            case AssignFrame assign:
                OnAssign(assign);
                break;
            case CommandFrame command:
                OnCommand(command);
                break;
            case CancelFrame cancel:
                OnCancel(cancel);
                break;
            case AckFrame ack:
                OnAck(ack);
                break;
            case OutputAckFrame ack:
                outbox.AcknowledgeOutput(ack);
                break;
            default:
                LogUnexpectedFrame(logger, frame.GetType().Name);
                break;
        }
    }

    /// <summary>Stops and releases assignments that the server has reassigned or ended.</summary>
    internal void RevokeAssignments(IEnumerable<AssignmentId> assignments)
    {
        foreach (var id in assignments)
        {
            lock (_lock)
            {
                if (!_assignments.TryGetValue(id, out var assignment) || assignment.IsClosing)
                    continue;
                using var logScope = logger.BeginScope(new WorkerSessionLogScope(assignment.Frame, assignment.Frame.TenantId));
                LogAssignmentRevoked(logger, assignment.Frame.SessionId.Value, id.Value);
                if (assignment.Current is { } execution)
                    execution.IsRevoked = true;
                CancelCurrentCommand(assignment);
                CloseAssignment(assignment);
            }
        }
    }

    /// <summary>Kills all running commands. The next worker process recovers unreported results from the journal.</summary>
    internal Task StopAllCommandsAsync()
    {
        lock (_lock)
        {
            foreach (var assignment in _assignments.Values)
            {
                if (assignment.Current is { } execution)
                    execution.IsAbandoned = true;
                CancelCurrentCommand(assignment);
            }

            return Task.WhenAll(_assignments.Values.Select(WaitAndCleanUpAssignmentAsync));
        }
    }

    private async Task WaitAndCleanUpAssignmentAsync(HeldAssignment assignment)
    {
        await assignment.PendingWork;
        await runner.ReleaseSessionResourcesAsync(assignment.Frame.AssignmentId);
    }

    private IDisposable? BeginSessionLogScope(SessionFrame frame)
    {
        lock (_lock)
            return logger.BeginScope(
                new WorkerSessionLogScope(frame, (frame as AssignFrame ?? _assignments.GetValueOrDefault(frame.AssignmentId)?.Frame)?.TenantId));
    }

    private void OnAssign(AssignFrame frame)
    {
        lock (_lock)
        {
            if (_assignments.TryGetValue(frame.AssignmentId, out var assignment))
            {
                SendAssignmentAck(frame, null);
                if (assignment.Preflight is { } preflightResult)
                    outbox.Enqueue(preflightResult);
                else if (!assignment.IsPreflightStarted && !assignment.IsClosing && ResolveSteps(frame) is { } steps)
                    StartPreflight(assignment, frame, steps);
                return;
            }

            if (GetRejectionReason(frame) is { } refusal)
            {
                LogFrameRejected(logger, frame.SessionId.Value, frame.AssignmentId.Value, refusal);
                SendAssignmentAck(frame, refusal);
                return;
            }

            AcceptAssignment(frame);
        }
    }

    private string? GetRejectionReason(AssignFrame frame)
    {
        if (
            frame.AssignmentId.Value.Length is 0 or > 128
            || frame.AssignmentId.Value.AsSpan().ContainsAnyExcept(WorkFolderManager.SafeFileNameChars)
            || frame.AssignmentId.Value[0] == '.'
        )
            return "bad_assignment_id";
        if (journal.IsReleased(frame.AssignmentId))
            return ApiError.StaleAssignment;
        if (IsDraining)
            return "draining";
        // The server enforces the limit. Allow twice as many here, because the server may have freed a slot before this worker learns of
        // it.
        if (_assignments.Count >= 2 * maxAssignments)
            return "full";
        return ResolveSteps(frame) is null ? "unknown_plan" : null;
    }

    private void AcceptAssignment(AssignFrame frame)
    {
        var steps = ResolveSteps(frame)!.Value;
        var storedFrame = frame;
        if (frame.PlanDigest is { } digest && !frame.RunbookSteps.IsDefaultOrEmpty)
        {
            if (journal.FindPlanSteps(digest) is null)
                AppendInBackground(new PlanRecord(digest, steps));
            storedFrame = frame with { RunbookSteps = [] };
        }

        // Journal writes are ordered and a step's start is awaited, which normally makes the assignment durable too. A first step that
        // requires approval may start hours later, so await the assignment write itself: the assignment must survive a worker crash in the
        // meantime.
        var needsApproval = steps is [{ Decision.Verdict: Verdict.RequireApproval }, ..];
        var journalWrite = AppendToJournalAsync(new AssignedRecord(storedFrame), needsApproval);
        var assignment = new HeldAssignment(storedFrame, steps) { JournalWrite = needsApproval ? journalWrite : Task.CompletedTask };
        _assignments[frame.AssignmentId] = assignment;
        AdoptRetainedFolder(frame);
        // The acknowledgement is sent together with the preflight result below.
        outbox.EnqueueDeferred(CreateAssignmentAck(frame, null));
        StartPreflight(assignment, frame, steps);
    }

    private void StartPreflight(HeldAssignment assignment, AssignFrame frame, ImmutableArray<PlannedStep> steps)
    {
        assignment.IsPreflightStarted = true;
        var unproven = preflight.GetUnverifiedProfiles(frame, steps);
        if (unproven.IsEmpty && assignment.JournalWrite.IsCompleted)
            ReportPreflight(assignment, frame, preflight.RunChecks(frame, steps));
        else
            _ = VerifyControlsAndReportAsync(assignment, frame, steps, unproven);
    }

    /// <summary>
    /// Reports the preflight result after the assignment is durable and the sandbox controls are verified. This takes under a second and
    /// does not block other assignments.
    /// </summary>
    private async Task VerifyControlsAndReportAsync(
        HeldAssignment assignment, AssignFrame frame, ImmutableArray<PlannedStep> steps, ImmutableArray<SandboxProfile> unproven)
    {
        ImmutableArray<SandboxVerificationResult> proofs;
        try
        {
            await assignment.JournalWrite;
            await Task.Yield();
            proofs = await preflight.VerifyProfilesAsync(unproven);
        }
        catch (Exception error)
        {
            LogStepRunnerFailed(logger, frame.SessionId.Value, 0, error);
            proofs = [new SandboxVerificationResult([new SandboxProbeResult("start", SandboxControlNames.Namespaces, error.Message)], 0, "")];
        }

        lock (_lock)
        {
            if (!assignment.IsClosing)
                ReportPreflight(assignment, frame, preflight.RunChecks(frame, steps, proofs));
        }
    }

    private void ReportPreflight(HeldAssignment assignment, AssignFrame frame, ImmutableArray<PreflightCheck> checks)
    {
        var ok = checks.All(check => check.Ok);
        LogSessionAssigned(logger, frame.SessionId.Value, frame.AssignmentId.Value, frame.SandboxProfile, ok);
        assignment.Preflight = new PreflightFrame
        {
            SessionId = frame.SessionId,
            AssignmentId = frame.AssignmentId,
            IdempotencyKey = $"{frame.AssignmentId}/preflight",
            Traceparent = frame.Traceparent,
            Ok = ok,
            Checks = checks,
        };
        outbox.Enqueue(assignment.Preflight);
        if (!ok)
            CloseAssignment(assignment);
    }

    private void SendAssignmentAck(AssignFrame frame, string? refusal) => outbox.Enqueue(CreateAssignmentAck(frame, refusal));

    private static AssignmentAckFrame CreateAssignmentAck(AssignFrame frame, string? refusal) => new()
    {
        SessionId = frame.SessionId,
        AssignmentId = frame.AssignmentId,
        IdempotencyKey = $"{frame.AssignmentId}/ack",
        Traceparent = frame.Traceparent,
        Accepted = refusal is null,
        Reason = refusal,
    };

    private ImmutableArray<PlannedStep>? ResolveSteps(AssignFrame frame)
    {
        if (!frame.RunbookSteps.IsDefaultOrEmpty)
            return frame.RunbookSteps;
        return frame.PlanDigest is { } digest ? journal.FindPlanSteps(digest) : null;
    }

    /// <summary>Appends a journal record without waiting for it to become durable.</summary>
    private void AppendInBackground(JournalRecord record) => _ = AppendToJournalAsync(record, isAwaited: false);

    /// <summary>Appends a journal record. A failure is only logged here; it surfaces at the next write that a step start awaits.</summary>
    private Task AppendToJournalAsync(JournalRecord record, bool isAwaited) =>
        journal.AppendRecordAsync(record, isAwaited).ContinueWith(
            written =>
            {
                if (written.Exception is { } error)
                    LogJournalError(logger, error.GetBaseException().Message);
            },
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
}
