using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>Rules for finding a worker, receiving its ACK and losing the worker.</summary>
internal static partial class SessionReferenceModel
{
    private static ModelSession ApplySessionQueued(ModelSession session, ModelEvent e)
    {
        // A session that waits too long for its targets releases its worker slot.
        var targetWaitExpired = session is { State: "executing", Execution: null, FollowUp.Kind: "nothing" } && session.WaitUntil <= e.At;
        var followUp = targetWaitExpired ? RequiredFollowUp.WorkerSearch : RequireFollowUp(session, e, "search", "forward");
        if (followUp.Kind == "forward")
        {
            // Approvals are requested only after a worker is assigned.
            var isFree = FindNextGate(session) is null || session.Placement.Kind == "none";
            Require(!session.IsPauseRequested && isFree && session.NextStep <= session.Steps.Length, "queued where something else comes next");
            Require(!IsNextStepManual(session), "a worker is sought for a question");
            Require(!session.HasReadyWorker, "queued with a worker at hand");
        }

        RequireEqual(e.GetTimestamp("give_up_at"), e.At + QueueTimeout, "give_up_at");
        var moved = ApplyTransitionWithReason(session, e, session.State == "rollback" ? "rollback" : "queued", null);
        return moved with { Placement = new("searching") { GiveUpAt = e.At + QueueTimeout }, AssignmentRetries = 0, FollowUp = RequiredFollowUp.Nothing };
    }

    private static ModelSession ApplySessionAssigned(ModelSession session, ModelEvent e)
    {
        RequireFollowUp(session, e, "nothing");
        RequireEqual(session.Placement.Kind, "searching", "the placement");
        Require(!(session.Placement.NotBefore > e.At), $"assigned before {session.Placement.NotBefore:O}");
        var fence = session.AssignmentCount + 1;
        RequireEqual(e.GetInt32("attempt"), fence, "the fence");
        RequireEqual(e.GetString("assignment_id"), $"asg-{session.Id}-{fence}", "assignment_id");
        RequireEqual(e.GetTimestamp("ack_by"), e.At + AckTimeout, "ack_by");
        Require(e.GetString("worker_id") is not null, "assigned to nobody");
        var moved = ApplyTransitionWithReason(session, e, session.State == "queued" ? "assigning_worker" : session.State, null);
        return moved with
        {
            AssignmentCount = fence,
            Placement = new("offered") { Worker = e.GetString("worker_id"), Assignment = e.GetString("assignment_id"), AckBy = e.At + AckTimeout },
        };
    }

    private static ModelSession ApplyAssignmentFailed(ModelSession session, ModelEvent e)
    {
        RequireFollowUp(session, e, "nothing");
        RequireEqual(session.Placement.Kind, "offered", "the placement");
        RequireEqual(e.GetString("assignment_id"), session.Placement.Assignment, "assignment_id");
        RequireEqual(e.GetString("worker_id"), session.Placement.Worker, "worker_id");
        RequireEqual(e.GetInt32("attempt"), session.AssignmentCount, "the fence");
        var attempts = session.AssignmentRetries + 1;
        RequireEqual(e.GetInt32("retry_count"), attempts, "retry_count");
        var isLastAttempt = attempts >= MaxAssignmentAttempts;
        var reason = e.GetString("reason");
        Require(reason is "no_ack" or "refused" or "assignment_error" or "worker_lost", $"an assignment does not fail as {reason}");
        Require(reason != "no_ack" || e.At >= session.Placement.AckBy, "no ACK, before it was due");
        RequireEqual(e.GetTimestamp("next_try_at"), isLastAttempt ? null : e.At + AssignmentBackoff[attempts - 1], "next_try_at");
        RequireEqual(e.GetTimestamp("give_up_at"), isLastAttempt ? null : e.At + QueueTimeout, "give_up_at");
        var nextState = session.State == "rollback" || isLastAttempt ? session.State : "queued";
        var moved = ApplyTransition(session, e, nextState, null) with { AssignmentRetries = attempts };
        if (!isLastAttempt)
            return moved with { Placement = new("searching") { NotBefore = e.At + AssignmentBackoff[attempts - 1], GiveUpAt = e.At + QueueTimeout } };
        return moved with
        {
            Placement = ModelPlacement.None,
            FollowUp =
                session.State == "rollback"
                    ? new("pause", Reason: "rollback_failed")
                    : new("fail", Reason: reason == "assignment_error" ? "preflight_failed" : "failed_assignment"),
        };
    }

    private static ModelSession ApplyWorkerLost(ModelSession session, ModelEvent e)
    {
        RequireFollowUp(session, e, "nothing");
        Require(session.Placement.HasWorker, "lost without a worker");
        RequireEqual(e.GetString("worker_id"), session.Placement.Worker, "worker_id");
        RequireEqual(e.GetString("assignment_id"), session.Placement.Assignment, "assignment_id");
        var reason = e.GetString("reason");
        if (session.Execution is not { } execution)
        {
            RequireEqual(session.Placement.Kind, "held", "the placement");
            RequireEqual(e.Step, null, "the lost step");
            var awaitsPeople = session.State is "waiting_for_approval" or "paused";
            Require(reason == "lost" || (awaitsPeople && reason is "stopped" or "released"), $"a worker is not lost as {reason} in {session.State}");
            if (reason == "released")
            {
                Require(e.GetBoolean("fenced"), "a worker that was given up keeps its fence");
                return session with { Placement = ModelPlacement.None };
            }

            Require(!session.Placement.Lost, "lost twice");
            var isBetweenSteps = session.State == "executing";
            RequireEqual(e.GetBoolean("fenced"), isBetweenSteps, "fenced");
            return isBetweenSteps
                ? session with { Placement = ModelPlacement.None, FollowUp = new("pause", Reason: "worker_lost") }
                : session with { Placement = session.Placement with { Lost = true } };
        }

        RequireEqual(e.Step, execution.Step, "the lost step");
        Require(e.GetBoolean("fenced"), "a worker lost in a step keeps its fence");
        Require(reason is "lost" or "restarted" or "unresponsive", $"a worker is not lost as {reason}");
        Require(reason != "unresponsive" || e.At >= (execution.StopBy ?? execution.ResultBy), "unresponsive, before its result was due");
        var timedOut = reason == "unresponsive" && execution.StopBy is null;
        Require(reason != "unresponsive" || e.GetBoolean("silent"), "an unresponsive worker is not recorded as silent");
        Require(reason == "restarted" || !e.GetBoolean("processes_stopped"), "only a restarted worker confirms that processes have stopped");
        var facts = session.Plan.Steps[execution.Step - 1];
        var hasStopped = facts.IsLocal && (e.GetBoolean("processes_stopped") || !(e.GetBoolean("silent") || facts.WritesOutside));
        var followUp = new RequiredFollowUp("unknown", execution.Step, timedOut ? "timed_out" : "worker_lost") { HasStopped = hasStopped };
        return session with { Placement = ModelPlacement.None, FollowUp = followUp };
    }

    private static ModelSession ApplyWorkerRecovered(ModelSession session, ModelEvent e)
    {
        RequireFollowUp(session, e, "nothing");
        if (e.GetString("outcome") is not { } outcome)
        {
            Require(session.Placement.Lost, "back without having been lost");
            RequireEqual(e.GetString("worker_id"), session.Placement.Worker, "worker_id");
            RequireEqual(e.GetString("assignment_id"), session.Placement.Assignment, "assignment_id");
            return session with { Placement = session.Placement with { Lost = false } };
        }

        // The late outcome of an abandoned attempt is recorded once. Only a withheld rollback may follow.
        var number = e.Step ?? 0;
        Require(number >= 1 && number <= session.Steps.Length, "what became of no step");
        var rollback = e.GetBoolean("is_rollback");
        var attempt = e.GetInt32("attempt") ?? 1;
        var key = $"{e.GetString("assignment_id")}/{number}/{attempt}{(rollback ? "/rollback" : "")}";
        RequireEqual(session.GetStep(number).UnknownAttemptKey, key, "the run whose end is unknown");
        var hasStopped = e.GetBoolean("processes_stopped");
        RequireEqual(outcome == "unknown", hasStopped, "whether the worker only confirms that the run has stopped");
        Require(!hasStopped || session.Plan.Steps[number - 1].IsLocal, "a worker confirms the end of work that runs elsewhere");
        if (hasStopped && !rollback && session.State == "paused" && session.Cursor == number && e.At <= session.RollbackIfStoppedBy)
            session = session with { FollowUp = BeginRollback(session, new(session.GetStepsToRollBack(number), "pause", session.Reason)) };
        return session.WithStep(number, t => rollback
            ? t with { UnknownAttemptKey = null, Results = t.Results.Add(key) }
            : t with
            {
                UnknownAttemptKey = null,
                Results = t.Results.Add(key),
                Outcome = outcome,
                ExitCode = e.GetInt32("exit_code"),
                AttemptsWithEffects = outcome == "not_run" ? t.AttemptsWithEffects.Remove(attempt) : t.AttemptsWithEffects,
            });
    }
}
