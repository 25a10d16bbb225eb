using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

internal static partial class SessionFold
{
    private static Session Decided(Session session, PolicyDecided e)
    {
        if (e is { AssignmentId: null, Targets: not null })
            return session with { TargetsWaitSince = session.TargetsWaitSince ?? e.At, TargetsWaitUntil = e.WaitUntil, TargetsWaitFor = e.Detail };
        if (e.AssignmentId is not { } assignment || e.ResultBy is not { } resultBy)
            return e.IsRollback ? session : session.WithStep(e.Step!.Value, s => s with { AwaitsOpinion = false });
        if (e.Targets is not null) session = Unwaiting(session) with { HoldsTargets = true };
        var number = e.Step!.Value;
        var run = new Run { Key = new(assignment, number, e.Attempt, e.IsRollback), Since = e.At, ResultBy = resultBy };
        return e.IsRollback
            ? session.WithStep(number, s => s with { RollbackAttempt = e.Attempt, RollbackState = StepState.Running }) with
            {
                Run = run,
            }
            : session.WithStep(number, s =>
                s with
                {
                    State = StepState.Running,
                    Dispatched = true,
                    RetryAt = null,
                    StartedAt = null,
                    CompletedAt = null,
                }
            ) with
            {
                Run = run,
                Cursor = number,
            };
    }

    private static Session Unwaiting(Session session) =>
        session.TargetsWaitSince is null ? session : session with { TargetsWaitSince = null, TargetsWaitUntil = null, TargetsWaitFor = null };

    private static Session Started(Session session, StepStarted e) =>
        session.WithStep(e.Step!.Value, s => s with { StartedAt = e.At }) with
        {
            Run = session.Run! with { Started = true, Since = e.At, ResultBy = e.At + session.Run.Patience },
        };

    private static Session Leased(Session session, CredentialLeased e)
    {
        var next = session.WithStep(e.Step!.Value, s =>
            s with
            {
                CredentialsUsed = [.. s.CredentialsUsed.Union(e.CredentialIds, StringComparer.Ordinal)],
            }
        );
        return e.LeaseId is { } lease ? next with { OpenLeases = next.OpenLeases.Add(lease) } : next;
    }

    private static Session Output(Session session, StepOutput e) => session with
    {
        Run = session.Run! with
        {
            LastStreamSeq = e.StreamSeq,
            Bytes = e.Offset + (e.ChunkType == "status" ? 0 : Encoding.UTF8.GetByteCount(e.Data)),
        },
    };

    private static Session Completed(Session session, StepCompleted e) =>
        StepDataFold.WithOwn(StepOver(session, e, StepState.Succeeded, null), e.Step!.Value) with { Cursor = e.Step!.Value + 1 };

    private static Session StepOver(Session session, RunEnded e, StepState state, StepReason? reason)
    {
        var over = StepOf(session, e, state, reason);
        return over with { ActedOn = over.ActedOn.Union(SessionTargets.ActedOnBy(over.Plan.Steps[e.Step!.Value - 1], over.Steps[e.Step.Value - 1])) };
    }

    private static Session StepOf(Session session, RunEnded e, StepState state, StepReason? reason) => session.WithStep(e.Step!.Value, s => s with
    {
        State = state,
        Reason = reason,
        Outcome = e.Outcome,
        ExitCode = e.ExitCode,
        ExecutionMs = e.ExecutionMs,
        CompletedAt = e.At,
        CredentialsUsed = e.CredentialIds ?? s.CredentialsUsed,
        Detail = e.Detail,
        Outputs = e.Outputs.IsDefault ? [] : e.Outputs,
        AnsweredBy = session.Plan.Steps[s.Number - 1].Ask is null || s.AnsweredBy.Contains(e.By) ? s.AnsweredBy : s.AnsweredBy.Add(e.By),
        KeptFiles = e.KeptFiles.IsDefault ? s.KeptFiles : e.KeptFiles,
        OutputBytes = session.Run?.Bytes ?? 0,
        OutputTruncated = e.Truncated,
        Unsettled = IsOpen(e) ? session.Run?.Key : null,
        Settled = IsOpen(e) || session.Run is null ? s.Settled : s.Settled.Add(session.Run.Key),
        Hosts = IsOpen(e) ? StepHostFold.Lost(s.Hosts, session.Plan.Steps[s.Number - 1], reason) : StepHostFold.Over(s.Hosts, reason),
    }) with
    { Run = null, Orphans = SessionTargets.WithOrphan(session, IsOpen(e), e.At) };

    /// <summary>
    /// Returns whether the worker may still report the outcome. An unknown outcome that has a duration was reported by the worker itself,
    /// so no later report will follow.
    /// </summary>
    private static bool IsOpen(RunEnded e) => e is { Outcome: StepOutcome.Unknown, ExecutionMs: null };

    private static Session Retrying(Session session, StepRetrying e) =>
        StepDataFold
            .Reopen(session, e.Step!.Value)
            .WithStep(e.Step!.Value, s =>
                s with
                {
                    Outputs = [],
                    State = StepState.Pending,
                    ActedBefore = s.MayHaveActed,
                    Reason = null,
                    Outcome = null,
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
                    Unsettled = null,
                    Hosts = StepHostFold.Again(session.Plan.Steps[s.Number - 1], s),
                }
            ) with
        {
            Cursor = e.Step!.Value,
        };

    private static Session RollbackBegins(Session session, RollbackStarted e) => session with
    {
        Rollback = new(e.StepNumbers, e.Then, e.Cause),
        PauseRequested = null,
    };

    private static Session RollbackAsks(Session session, SessionPaused e) =>
        session.WithStep(e.Step!.Value, s => s with { RollbackState = StepState.Pending });

    private static Session RollbackOver(Session session, RollbackCompleted e)
    {
        var well = e.Outcome == StepOutcome.Succeeded;
        var rollback = session.Rollback!;
        return session.WithStep(e.Step!.Value, s => s with
        {
            State = well ? StepState.RolledBack : s.State,
            ActedBefore = !well && s.ActedBefore,
            RollbackState = well ? StepState.Succeeded : StepState.Failed,
            RollbackOutcome = e.Outcome,
            RollbackExitCode = e.ExitCode,
            RollbackAttempt = e.Attempt,
            Unsettled = IsOpen(e) ? session.Run?.Key : s.Unsettled,
            Settled = IsOpen(e) || session.Run is null ? s.Settled : s.Settled.Add(session.Run.Key),
        }) with
        {
            Run = null,
            Orphans = SessionTargets.WithOrphan(session, IsOpen(e), e.At),
            Rollback = rollback with { Remaining = rollback.Remaining.Remove(e.Step!.Value) },
        };
    }
}
