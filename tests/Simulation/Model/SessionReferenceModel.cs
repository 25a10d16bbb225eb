using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>
/// The reference model of a session: the allowed order of events and the required content of each. Throws <see cref="Objection"/> if a
/// history violates the specification. An event that leaves work open, such as a failed step, requires its follow-up (retry, rollback or
/// end) in the same commit.
/// </summary>
internal static partial class SessionReferenceModel
{
    public static readonly TimeSpan QueueTimeout = TimeSpan.FromMinutes(30);
    public static readonly TimeSpan AckTimeout = TimeSpan.FromSeconds(5);
    public static readonly TimeSpan PreflightTimeout = TimeSpan.FromSeconds(60);
    public static readonly TimeSpan ResultSlack = TimeSpan.FromSeconds(30);
    public static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(30);
    public static readonly TimeSpan TargetWaitTimeout = TimeSpan.FromSeconds(15);
    public static readonly TimeSpan CrashConfirmationWindow = TimeSpan.FromMinutes(5);
    public const int MaxAssignmentAttempts = 3;

    /// <summary>The gate index of an approval that an exhausted action budget requires.</summary>
    public const int BudgetGateIndex = -2;
    private static readonly TimeSpan[] AssignmentBackoff = [TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(15), TimeSpan.FromSeconds(45)];

    /// <summary>Creates the model's state from the session's first event.</summary>
    public static ModelSession CreateFromFirstEvent(long id, ModelPlan plan, ModelEvent e)
    {
        RequireEqual(e.Type, "session.created", "the first event");
        RequireEqual(e.Id, 1L, "the first event's number");
        RequireEqual(e.GetInt32("step_count"), plan.Steps.Length, "step_count");
        RequireEqual(e.GetString("requested_by"), e.Actor, "requested_by");
        var created = new ModelSession
        {
            Id = id,
            Plan = plan,
            RequestedBy = e.Actor,
            IsScheduled = e.Payload.TryGetProperty("origin", out var origin) && origin.GetProperty("source").ValueEquals("schedule"),
            LastEventId = 1,
            LastEventAt = e.At,
            Steps = [.. plan.Steps.Select(s => new ModelStep(s.Number))],
        };
        return created with { FollowUp = GetFollowUpAfterUserAction(created) };
    }

    /// <summary>Validates the next event and returns the resulting state.</summary>
    public static ModelSession ApplyEvent(ModelSession session, ModelEvent e)
    {
        RequireEqual(e.Id, session.LastEventId + 1, "the event's number");
        Require(!session.HasEnded, $"{e.Type} after the end as {session.State}");
        session = ApplyGroupFailureRules(session, e);
        var next = e.Type switch
        {
            "session.queued" => ApplySessionQueued(session, e),
            "session.assigned" => ApplySessionAssigned(session, e),
            "session.assignment_failed" => ApplyAssignmentFailed(session, e),
            "session.paused" => ApplySessionPaused(session, e),
            "session.resumed" => ApplySessionResumed(session, e),
            "session.directive" => ApplyDirective(session, e),
            "session.completed" => ApplySessionCompleted(session, e),
            "session.failed" => ApplySessionFailed(session, e),
            "session.cancelled" => ApplySessionCancelled(session, e),
            "approval.requested" => ApplyApprovalRequested(session, e),
            "approval.notified" => ApplyApprovalNotified(session, e),
            "approval.vote" => ApplyApprovalVoted(session, e),
            "approval.resolved" => ApplyApprovalResolved(session, e),
            "approval.expired" => ApplyApprovalExpired(session, e),
            "policy.decided" => ApplyPolicyDecided(session, e),
            "execution.step.started" => ApplyStepStarted(session, e),
            "execution.step.output" => ApplyStepOutput(session, e),
            "execution.step.hosts" or "execution.step.kubernetes_request" or "execution.step.file_changed"
                or "execution.step.rows_changed" => ApplyStepHosts(session, e),
            "execution.step.completed" => ApplyStepCompleted(session, e),
            "execution.step.failed" => ApplyStepFailed(session, e),
            "execution.step.retrying" => ApplyStepRetrying(session, e),
            "execution.step.skipped" => ApplyStepSkipped(session, e),
            "execution.step.filled" => ApplyPreviewResult(session, e),
            "execution.rollback.started" => ApplyRollbackStarted(session, e),
            "execution.rollback.completed" => ApplyRollbackCompleted(session, e),
            "worker.lost" => ApplyWorkerLost(session, e),
            "worker.recovered" => ApplyWorkerRecovered(session, e),
            "credential.leased" or "credential.revoked" => ApplyCredentialEvent(session, e),
            _ => throw new Objection($"{e.Type} is no event of the contract"),
        };
        return next with { LastEventId = e.Id, LastEventAt = e.At };
    }

    /// <summary>Checks the state after a commit's last event: no follow-up is outstanding, and the session can wait in this state.</summary>
    public static ModelSession CompleteCommit(ModelSession session, DateTimeOffset committedAt)
    {
        if (session.FollowUp == RequiredFollowUp.Forward)
        {
            var waits = session is { State: "executing", Execution: null, IsPauseRequested: false } && session.NextStep <= session.Steps.Length
                && session.GetStep(session.NextStep).NotBefore > committedAt;
            Require(waits && FindNextGate(session) is null, "the session stops where it has to go on");
        }
        else
        {
            RequireEqual(session.FollowUp.Kind, RequiredFollowUp.Nothing.Kind, "what is owed after the commit");
        }

        RequireEqual(session.OpenGate is not null, session.State == "waiting_for_approval", "an open approval");
        var isManualRollback = session is { State: "paused", Rollback.Remaining: [var rollbackStep, ..] } && session.Plan.Steps[rollbackStep - 1].IsManual;
        RequireEqual(session.Rollback is not null, session.State == "rollback" || isManualRollback, "a rollback");
        Require(session.Execution is null || session.State is "executing" or "rollback", $"a command is out in {session.State}");
        Require(session.State != "queued" || session.Placement.Kind == "searching", "queued without a search");
        Require(session.State != "assigning_worker" || session.Placement.Kind == "offered", "assigning a worker without one");
        Require(session.State != "executing" || session.HasReadyWorker, "executing without a worker");
        Require(session.State != "rollback" || session.Execution is not null || session.Placement.Kind is "searching" or "offered", "a rollback that nothing carries on");
        Require(session.State != "paused" || session.Placement.Kind is "none" or "held", "a search goes on while paused");
        Require(!session.HasEnded || (session.Placement.Kind == "none" && session.Execution is null), "ended and still placed");
        return session with { FollowUp = RequiredFollowUp.Nothing };
    }

    private static ModelSession ApplyCredentialEvent(ModelSession session, ModelEvent e)
    {
        Require(e.Step is { } step && step >= 1 && step <= session.Steps.Length, "credentials of no step");
        return session;
    }

    /// <summary>
    /// Applies a state transition and checks that the event has matching <c>from</c> and <c>to</c> fields, which are present only if the
    /// state changes.
    /// </summary>
    private static ModelSession ApplyTransition(ModelSession session, ModelEvent e, string to, string? reason)
    {
        // The first transition has no `from` state.
        var isFirst = session.LastEventId == 1;
        if (to == session.State && !isFirst)
        {
            Require(
                e.GetString("to") is null && e.GetString("from") is null,
                $"{e.Type} says a move from {e.GetString("from")} to {e.GetString("to")} where there is none"
            );
            return session;
        }

        RequireEqual(e.GetString("to"), to, $"{e.Type}: to");
        RequireEqual(e.GetString("from"), isFirst ? null : session.State, $"{e.Type}: from");
        return session with { State = to, Reason = reason };
    }

    /// <summary>
    /// Applies a state transition and also checks the event's <c>reason</c> field, for events that carry the session's reason.
    /// </summary>
    private static ModelSession ApplyTransitionWithReason(ModelSession session, ModelEvent e, string to, string? reason)
    {
        var moved = ApplyTransition(session, e, to, reason);
        if (!ReferenceEquals(moved, session)) RequireEqual(e.GetString("reason"), reason, $"{e.Type}: reason");
        return moved;
    }

    /// <summary>Returns the outstanding follow-up. Throws unless it is one of the given kinds.</summary>
    private static RequiredFollowUp RequireFollowUp(ModelSession session, ModelEvent e, params ReadOnlySpan<string> kinds)
    {
        Require(kinds.Contains(session.FollowUp.Kind), $"{e.Type} where {session.FollowUp.Kind} is owed in {session.State}");
        return session.FollowUp;
    }
}
