using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>
/// The reference model of a session: the allowed order of events and the required content of each. Throws <see cref="Objection"/> if a
/// history violates the specification. An event that leaves work open, such as a failed step, requires its follow-up (retry, rollback or
/// end) in the same commit.
/// </summary>
internal static partial class SessionRules
{
    public static readonly TimeSpan QueueTimeout = TimeSpan.FromMinutes(30);
    public static readonly TimeSpan AckTimeout = TimeSpan.FromSeconds(5);
    public static readonly TimeSpan PreflightTimeout = TimeSpan.FromSeconds(60);
    public static readonly TimeSpan ResultSlack = TimeSpan.FromSeconds(30);
    public static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(30);
    public static readonly TimeSpan TargetWaitTimeout = TimeSpan.FromSeconds(15);
    public static readonly TimeSpan CrashConfirmationWindow = TimeSpan.FromMinutes(5);
    public const int AssignmentAttempts = 3;

    /// <summary>The gate index of an approval that an exhausted action budget requires.</summary>
    public const int BudgetGate = -2;
    private static readonly TimeSpan[] Backoff = [TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(15), TimeSpan.FromSeconds(45)];

    /// <summary>Creates the model's state from the session's first event.</summary>
    public static ModelSession Begin(long id, PlanFacts plan, ModelEvent e)
    {
        UnlessSame(e.Type, "session.created", "the first event");
        UnlessSame(e.Id, 1L, "the first event's number");
        UnlessSame(e.Number("step_count"), plan.Steps.Length, "step_count");
        UnlessSame(e.Text("requested_by"), e.Actor, "requested_by");
        var created = new ModelSession
        {
            Id = id,
            Plan = plan,
            RequestedBy = e.Actor,
            LastId = 1,
            LastAt = e.At,
            Steps = [.. plan.Steps.Select(s => new ModelStep(s.Number))],
        };
        return created with { Owes = AfterPeople(created) };
    }

    /// <summary>Validates the next event and returns the resulting state.</summary>
    public static ModelSession Take(ModelSession s, ModelEvent e)
    {
        UnlessSame(e.Id, s.LastId + 1, "the event's number");
        Unless(!s.Ended, $"{e.Type} after the end as {s.State}");
        s = InGroup(s, e);
        var next = e.Type switch
        {
            "session.queued" => Queued(s, e),
            "session.assigned" => Assigned(s, e),
            "session.assignment_failed" => AssignmentFailed(s, e),
            "session.paused" => Paused(s, e),
            "session.resumed" => Resumed(s, e),
            "session.directive" => Directed(s, e),
            "session.completed" => Completed(s, e),
            "session.failed" => Failed(s, e),
            "session.cancelled" => Cancelled(s, e),
            "approval.requested" => Requested(s, e),
            "approval.notified" => Notified(s, e),
            "approval.vote" => Voted(s, e),
            "approval.resolved" => Resolved(s, e),
            "approval.expired" => Expired(s, e),
            "policy.decided" => Decided(s, e),
            "execution.step.started" => Started(s, e),
            "execution.step.output" => Output(s, e),
            "execution.step.hosts" => Hosts(s, e),
            "execution.step.completed" => StepCompleted(s, e),
            "execution.step.failed" => StepFailed(s, e),
            "execution.step.retrying" => Retrying(s, e),
            "execution.step.skipped" => Skipped(s, e),
            "execution.step.filled" => Filled(s, e),
            "execution.rollback.started" => RollbackStarted(s, e),
            "execution.rollback.completed" => RollbackCompleted(s, e),
            "worker.lost" => WorkerLost(s, e),
            "worker.recovered" => WorkerRecovered(s, e),
            "credential.leased" or "credential.revoked" => Credentials(s, e),
            _ => throw new Objection($"{e.Type} is no event of the contract"),
        };
        return next with { LastId = e.Id, LastAt = e.At };
    }

    /// <summary>Checks the state after a commit's last event: no follow-up is outstanding, and the session can wait in this state.</summary>
    public static ModelSession Rests(ModelSession s, DateTimeOffset at)
    {
        if (s.Owes == Debt.Forward)
        {
            var waits = s is { State: "executing", Run: null, PauseAsked: false } && s.Next <= s.Steps.Length && s.StepAt(s.Next).NotBefore > at;
            Unless(waits && NextGate(s) is null, "the session stops where it has to go on");
        }
        else
        {
            UnlessSame(s.Owes.Kind, Debt.Nothing.Kind, "what is owed after the commit");
        }

        UnlessSame(s.Open is not null, s.State == "waiting_for_approval", "an open approval");
        var isAskedBack = s is { State: "paused", Rollback.Remaining: [var back, ..] } && s.Plan.Steps[back - 1].IsAsked;
        UnlessSame(s.Rollback is not null, s.State == "rollback" || isAskedBack, "a rollback");
        Unless(s.Run is null || s.State is "executing" or "rollback", $"a command is out in {s.State}");
        Unless(s.State != "queued" || s.Placement.Kind == "searching", "queued without a search");
        Unless(s.State != "assigning_worker" || s.Placement.Kind == "offered", "assigning a worker without one");
        Unless(s.State != "executing" || s.Ready, "executing without a worker");
        Unless(s.State != "rollback" || s.Run is not null || s.Placement.Kind is "searching" or "offered", "a rollback that nothing carries on");
        Unless(s.State != "paused" || s.Placement.Kind is "none" or "held", "a search goes on while paused");
        Unless(!s.Ended || (s.Placement.Kind == "none" && s.Run is null), "ended and still placed");
        return s with { Owes = Debt.Nothing };
    }

    private static ModelSession Credentials(ModelSession s, ModelEvent e)
    {
        Unless(e.Step is { } step && step >= 1 && step <= s.Steps.Length, "credentials of no step");
        return s;
    }

    /// <summary>
    /// Applies a state transition and checks that the event has matching <c>from</c> and <c>to</c> fields, which are present only if the
    /// state changes.
    /// </summary>
    private static ModelSession Moves(ModelSession s, ModelEvent e, string to, string? reason)
    {
        // The first transition has no `from` state.
        var first = s.LastId == 1;
        if (to == s.State && !first)
        {
            Unless(
                e.Text("to") is null && e.Text("from") is null,
                $"{e.Type} says a move from {e.Text("from")} to {e.Text("to")} where there is none"
            );
            return s;
        }

        UnlessSame(e.Text("to"), to, $"{e.Type}: to");
        UnlessSame(e.Text("from"), first ? null : s.State, $"{e.Type}: from");
        return s with { State = to, Reason = reason };
    }

    /// <summary>
    /// Applies a state transition and also checks the event's <c>reason</c> field, for events that carry the session's reason.
    /// </summary>
    private static ModelSession MovesBecause(ModelSession s, ModelEvent e, string to, string? reason)
    {
        var moved = Moves(s, e, to, reason);
        if (!ReferenceEquals(moved, s)) UnlessSame(e.Text("reason"), reason, $"{e.Type}: reason");
        return moved;
    }

    /// <summary>Returns the outstanding follow-up. Throws unless it is one of the given kinds.</summary>
    private static Debt Pays(ModelSession s, ModelEvent e, params ReadOnlySpan<string> kinds)
    {
        Unless(kinds.Contains(s.Owes.Kind), $"{e.Type} where {s.Owes.Kind} is owed in {s.State}");
        return s.Owes;
    }
}
