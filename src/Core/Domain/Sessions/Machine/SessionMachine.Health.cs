using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

internal static partial class SessionMachine
{
    /// <summary>Pauses or ends the run if its requester decides about a failed health check, or if no rollback could help.</summary>
    private static bool TryStopAtFailedCheck(SessionTurn turn, PlannedStep step, SessionReason reason)
    {
        var name = turn.Session.Labels.Mention(step.Number);
        var isStarting = HealthRules.IsStillStarting(turn.Session.Steps[step.Number - 1]);
        var detail = isStarting ? $"a container of {name} is still starting" : $"the health check of {name} failed";
        if (isStarting || HealthRules.NeedsDecision(turn.Session, step.Number))
        {
            StopAfterCleanup(turn, SessionState.Paused, reason, detail);
            return true;
        }

        if (HealthRules.ExplainKeptRun(turn.Session.Steps[step.Number - 1]) is not { } explanation)
            return false;
        detail = RunOutage.AddToDetail(turn.Session, detail + explanation);
        StopAfterCleanup(turn, SessionState.Failed, reason, detail);
        return true;
    }

    /// <summary>Starts a rollback that no operator has requested, without the changes that only a person may reverse.</summary>
    private static void StartUnaskedRollback(SessionTurn turn, int failedStep, ImmutableArray<int> steps, AfterRollback then, SessionReason? cause)
    {
        var kept = HealthRules.ListKept(turn.Session, failedStep);
        var releases = ReleaseRules.ListReached(turn.Session, failedStep);
        var remaining = ReleaseRules.RemoveKept(turn.Session.Plan, HealthRules.RemoveKept(turn.Session, steps, kept), releases);
        if ((kept.IsEmpty && releases.Count == 0) || !remaining.IsEmpty)
        {
            StartRollback(turn, remaining, then, cause, kept: kept);
            return;
        }

        var staying = HealthRules.FormatKept(kept) + ReleaseRules.FormatKept(turn.Session, releases);
        var detail = RunOutage.AddToDetail(turn.Session, RollbackSummaryFormatter.FormatFailure(turn.Session) + staying);
        if (then == AfterRollback.Fail && !UnattendedRunRules.HasUnknownOutcome(turn.Session))
            StopAfterCleanup(turn, SessionState.Failed, cause, detail);
        else
            StopAfterCleanup(turn, SessionState.Paused, cause, detail);
    }
}
