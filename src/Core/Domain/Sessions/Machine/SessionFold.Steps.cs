using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

internal static partial class SessionFold
{
    private static Session ApplyPolicyDecided(Session session, PolicyDecided e)
    {
        if (e.Targets is not null && !session.HasChosenLocks)
            session = session with { HasChosenLocks = true };
        if (e is { AssignmentId: null, Targets: not null })
            return ApplyTargetWait(session, e);
        if (e.AssignmentId is not { } assignment || e.ResultBy is not { } resultBy)
            return e.IsRollback ? session : session.WithStep(e.Step!.Value, s => s with { AwaitsOpinion = false });
        if (session.IsReconciling) session = session with { IsReconciling = false };
        if (e.Targets is not null)
            session = LockTakeoverRules.ApplyReacquired(ClearTargetWait(session)) with { HoldsTargets = true, HasFinishedChanges = false };
        var number = e.Step!.Value;
        if (session.Plan.Steps[number - 1].IsFollow && session.Orphans.IsEmpty)
            session = session with { HasFinishedChanges = true, HoldsTargets = false, ActedOn = SessionTargetRules.EmptySet };
        var execution = new Run
        {
            Key = new(assignment, number, e.Attempt, e.IsRollback),
            Since = e.OccurredAt,
            ResultBy = resultBy,
            ScriptFormat = e.ScriptFormat,
        };
        return e.IsRollback
            ? session.WithStep(number, s => s with { RollbackAttempt = e.Attempt, RollbackState = StepState.Running }) with
            {
                Run = execution,
            }
            : session.WithStep(number, s =>
                s with
                {
                    State = StepState.Running,
                    Dispatched = true,
                    IsEarlyCleanup = s.IsEarlyCleanup && session.Cleanup is not null,
                    WorkerRelease = session.Placement.Release,
                    RetryAt = null,
                    StartedAt = s.Items.IsEmpty ? null : s.StartedAt,
                    CompletedAt = null,
                }
            ) with
            {
                Run = execution,
                Cursor = number,
            };
    }

    private static Session ApplyTargetWait(Session session, PolicyDecided e)
    {
        var isHeldByOther = e.HeldBySession is not null || PhraseFallback.NamesLockHolder(e.Detail);
        if (session.State == SessionState.Queued)
            session = session with { Detail = isHeldByOther ? PhraseFallback.LockWait + e.Detail : null };
        return session with
        {
            TargetsWaitSince = session.TargetsWaitSince ?? e.OccurredAt,
            TargetsWaitUntil = e.WaitUntil,
            IsLockHeldByOther = isHeldByOther,
            TargetsWaitFor = e.Detail,
        };
    }

    private static Session ClearTargetWait(Session session) =>
        session.TargetsWaitSince is null ? session : session with { TargetsWaitSince = null, TargetsWaitUntil = null, TargetsWaitFor = null };

    private static Session ApplyStepStarted(Session session, StepStarted e) =>
        session.WithStep(e.Step!.Value, s => s with { StartedAt = (s.Items.IsEmpty ? null : s.StartedAt) ?? e.OccurredAt }) with
        {
            Run = session.Run! with { Started = true, Since = e.OccurredAt, ResultBy = e.OccurredAt + session.Run.ResultTimeout },
        };

    private static Session ApplyCredentialLeased(Session session, CredentialLeased e)
    {
        var next = session.WithStep(e.Step!.Value, s =>
            s with
            {
                CredentialsUsed = [.. s.CredentialsUsed.Union(e.CredentialIds, StringComparer.Ordinal)],
            }
        );
        return e.LeaseId is { } lease ? next with { OpenLeases = next.OpenLeases.Add(lease) } : next;
    }

    private static Session ApplyStepOutput(Session session, StepOutput e) => session with
    {
        Run = session.Run! with
        {
            LastStreamSeq = e.StreamSeq,
            Bytes = e.Offset + (e.ChunkType == "status" ? 0 : Encoding.UTF8.GetByteCount(e.Data)),
        },
    };

    private static Session ApplyStepCompleted(Session session, StepCompleted e)
    {
        var updated = StepDataFold.FillRollbackWithOwnOutputs(ApplyStepEnded(session, e, StepState.Succeeded, null), e.Step!.Value);
        return updated with { Cursor = LoopSchedule.GetCursorAfter(updated, e.Step.Value) };
    }

    private static Session ApplyStepEnded(Session session, RunEnded e, StepState state, StepReason? reason)
    {
        var updated = ShellStateFold.RecordChanges(RecordStepResult(session, e, state, reason), e);
        if (session.Plan.Steps[e.Step!.Value - 1].IsDryRun)
            updated = NamespaceLockRules.Choose(updated, e.Step.Value, e.Findings);
        return updated with
        {
            // A step can end without being dispatched, for example if it is denied.
            Cursor = e.Step!.Value,
            ActedOn = updated.ActedOn.Union(
            SessionTargetRules.GetAffectedTargets(updated, e.Step.Value))
        };
    }

    private static Session RecordStepResult(Session session, RunEnded e, StepState state, StepReason? reason) =>
        session.WithStep(e.Step!.Value, s => ItemFold.EndRunning(s with
        {
            State = state,
            Reason = reason,
            Outcome = e.Outcome,
            WasReportedUnchanged = e is StepFailed { IsUnchanged: true },
            IsPreviewComplete = (e as StepCompleted)?.IsPreviewComplete,
            Unsaved = s.WasUnsavedBefore ? s.Unsaved : e.Unsaved,
            Findings = e.Findings,
            ExitCode = e.ExitCode,
            ExecutionMs = e.ExecutionMs,
            CompletedAt = e.OccurredAt,
            CredentialsUsed = e.CredentialIds ?? s.CredentialsUsed,
            Detail = e.Detail,
            Outputs = e.Outputs.IsDefault ? [] : e.Outputs,
            AnsweredBy = session.Plan.Steps[s.Number - 1].Ask is null || s.AnsweredBy.Contains(e.CausedBy)
                ? s.AnsweredBy
                : s.AnsweredBy.Add(e.CausedBy),
            KeptFiles = e.KeptFiles.IsDefault ? s.KeptFiles : e.KeptFiles,
            OutputBytes = (s.Items.IsEmpty ? 0 : s.OutputBytes) + (session.Run?.Bytes ?? 0),
            OutputTruncated = e.Truncated,
            Unsettled = MayReceiveLateResult(e) ? session.Run?.Key : null,
            Settled = MayReceiveLateResult(e) || session.Run is null ? s.Settled : s.Settled.Add(session.Run.Key),
            Hosts = MayReceiveLateResult(e)
                ? StepHostFold.MarkHostsUnknown(s.Hosts, ItemBinder.GetRunningStep(session, s.Number), reason)
                : StepHostFold.FailRunningHosts(s.Hosts, reason),
        })) with
        { Run = null, Orphans = SessionTargetRules.GetUpdatedOrphans(session, MayReceiveLateResult(e), e.OccurredAt) };

    /// <summary>
    /// Returns whether the worker may still report the outcome. An unknown outcome that has a duration was reported by the worker itself,
    /// so no later report will follow.
    /// </summary>
    private static bool MayReceiveLateResult(RunEnded e) => e is { Outcome: StepOutcome.Unknown, ExecutionMs: null };

    private static Session ApplyStepRetrying(Session session, StepRetrying e) =>
        StepDataFold
            .ResetSkippedSteps(session, e.Step!.Value)
            .WithStep(e.Step!.Value, s =>
                s with
                {
                    Outputs = [],
                    ShellChanges = ShellStateFold.KeepForRetry(session, s),
                    Rechecks = HealthRules.ListRechecks(session, s.Number),
                    State = StepState.Pending,
                    ActedBefore = s.MayHaveActed,
                    WasUnsavedBefore = RefusedUndoRules.HasRunUnsaved(session, session.Plan.Steps[s.Number - 1]),
                    UndoObstacle = RefusedUndoRules.DescribeObstacle(s) ?? s.UndoObstacle,
                    FollowsUnknownOutcome = s is { State: StepState.Failed, Outcome: StepOutcome.Unknown },
                    HostsChangedBefore = s.MayHaveActed ? [.. StepHostFold.ListChangedHosts(session.Plan.Steps[s.Number - 1], s)] : [],
                    Reason = null,
                    Outcome = null,
                    WasReportedUnchanged = false,
                    Attempt = e.Attempt,
                    Gate = e.Approval,
                    RetryAt = e.NextTryAt,
                    AutomaticRetries = e.Automatic ? s.AutomaticRetries + 1 : s.AutomaticRetries,
                    ExitCode = null,
                    ExecutionMs = null,
                    StartedAt = null,
                    CompletedAt = null,
                    Detail = null,
                    RollbackState = null,
                    RollbackOutcome = null,
                    RollbackExitCode = null,
                    RollbackConflictId = null,
                    Unsettled = null,
                    KeptFiles = FetchedFileFold.KeepForRetry(session.Plan.Steps[s.Number - 1], s),
                    Hosts = ResetHosts(session, s, e),
                }
            ).WithStep(e.Step!.Value, s => ItemFold.ResetForRetry(s, session.Steps[s.Number - 1], e)) with
        {
            Cursor = e.Step!.Value,
            Moves = e.ChangesWorker ? session.Moves : [],
        };

    private static ImmutableSortedDictionary<string, HostProgress> ResetHosts(Session session, StepProgress step, StepRetrying e) => e switch
    {
        { RepeatsHosts: true } => StepHostFold.EmptyProgress,
        { ChangesWorker: true } => step.Hosts,
        _ => StepHostFold.ResetHostsForRetry(session.Plan.Steps[step.Number - 1], step),
    };

    private static Session ApplyRollbackStarted(Session session, RollbackStarted e) => session with
    {
        Rollback = new(e.StepNumbers, e.Then, e.Cause) { AcceptedConflictId = e.AcceptedConflictId, Kept = e.Kept.IsDefault ? [] : e.Kept },
        PauseRequested = null,
    };

    private static Session ApplyManualRollbackPause(Session session, SessionPaused e) =>
        session.WithStep(e.Step!.Value, s => s with { RollbackState = StepState.Pending });

    private static Session ApplyRollbackCompleted(Session session, RollbackCompleted e)
    {
        var succeeded = e.Outcome == StepOutcome.Succeeded;
        var mayRepeatCheck = succeeded && HostChangeRules.IsRestoredOnHosts(session.Plan.Steps[e.Step!.Value - 1]);
        var isReversed = succeeded && !HealthRules.IsPartlyKept(session, e.Step!.Value);
        var rollback = session.Rollback!;
        return session.WithStep(e.Step!.Value, s => s with
        {
            State = isReversed ? StepState.RolledBack : s.State,
            ActedBefore = !isReversed && s.ActedBefore,
            HostsChangedBefore = isReversed ? [] : s.HostsChangedBefore,
            RollbackState = succeeded ? StepState.Succeeded : StepState.Failed,
            RollbackOutcome = e.Outcome,
            RollbackExitCode = e.ExitCode,
            RollbackConflictId = e.ConflictId,
            HasCheckPassed = mayRepeatCheck ? e.HasCheckPassed ?? PhraseFallback.InferCheckPassed(e.Detail) : null,
            RollbackAttempt = e.Attempt,
            Unsettled = MayReceiveLateResult(e) ? session.Run?.Key : s.Unsettled,
            Settled = MayReceiveLateResult(e) || session.Run is null ? s.Settled : s.Settled.Add(session.Run.Key),
        }) with
        {
            Run = null,
            Orphans = SessionTargetRules.GetUpdatedOrphans(session, MayReceiveLateResult(e), e.OccurredAt),
            Rollback = rollback with { Remaining = rollback.Remaining.Remove(e.Step!.Value) },
        };
    }
}
