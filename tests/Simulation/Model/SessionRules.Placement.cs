using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>Rules for finding a worker, receiving its ACK and losing the worker.</summary>
internal static partial class SessionRules
{
    private static ModelSession Queued(ModelSession s, ModelEvent e)
    {
        // A session that waits too long for its targets releases its worker slot.
        var patienceOver = s is { State: "executing", Run: null, Owes.Kind: "nothing" } && s.WaitUntil <= e.At;
        var debt = patienceOver ? Debt.Search : Pays(s, e, "search", "forward");
        if (debt.Kind == "forward")
        {
            // Approvals are requested only after a worker is assigned.
            var isFree = NextGate(s) is null || s.Placement.Kind == "none";
            Unless(!s.PauseAsked && isFree && s.Next <= s.Steps.Length, "queued where something else comes next");
            Unless(!AsksNext(s), "a worker is sought for a question");
            Unless(!s.Ready, "queued with a worker at hand");
        }

        UnlessSame(e.Instant("give_up_at"), e.At + QueueTimeout, "give_up_at");
        var moved = MovesBecause(s, e, s.State == "rollback" ? "rollback" : "queued", null);
        return moved with { Placement = new("searching") { GiveUpAt = e.At + QueueTimeout }, Retries = 0, Owes = Debt.Nothing };
    }

    private static ModelSession Assigned(ModelSession s, ModelEvent e)
    {
        Pays(s, e, "nothing");
        UnlessSame(s.Placement.Kind, "searching", "the placement");
        Unless(!(s.Placement.NotBefore > e.At), $"assigned before {s.Placement.NotBefore:O}");
        var fence = s.Fences + 1;
        UnlessSame(e.Number("attempt"), fence, "the fence");
        UnlessSame(e.Text("assignment_id"), $"asg-{s.Id}-{fence}", "assignment_id");
        UnlessSame(e.Instant("ack_by"), e.At + AckTimeout, "ack_by");
        Unless(e.Text("worker_id") is not null, "assigned to nobody");
        var moved = MovesBecause(s, e, s.State == "queued" ? "assigning_worker" : s.State, null);
        return moved with
        {
            Fences = fence,
            Placement = new("offered") { Worker = e.Text("worker_id"), Assignment = e.Text("assignment_id"), AckBy = e.At + AckTimeout },
        };
    }

    private static ModelSession AssignmentFailed(ModelSession s, ModelEvent e)
    {
        Pays(s, e, "nothing");
        UnlessSame(s.Placement.Kind, "offered", "the placement");
        UnlessSame(e.Text("assignment_id"), s.Placement.Assignment, "assignment_id");
        UnlessSame(e.Text("worker_id"), s.Placement.Worker, "worker_id");
        UnlessSame(e.Number("attempt"), s.Fences, "the fence");
        var used = s.Retries + 1;
        UnlessSame(e.Number("retry_count"), used, "retry_count");
        var last = used >= AssignmentAttempts;
        var why = e.Text("reason");
        Unless(why is "no_ack" or "refused" or "assignment_error" or "worker_lost", $"an assignment does not fail as {why}");
        Unless(why != "no_ack" || e.At >= s.Placement.AckBy, "no ACK, before it was due");
        UnlessSame(e.Instant("next_try_at"), last ? null : e.At + Backoff[used - 1], "next_try_at");
        UnlessSame(e.Instant("give_up_at"), last ? null : e.At + QueueTimeout, "give_up_at");
        var back = s.State == "rollback" || last ? s.State : "queued";
        var moved = Moves(s, e, back, null) with { Retries = used };
        if (!last) return moved with { Placement = new("searching") { NotBefore = e.At + Backoff[used - 1], GiveUpAt = e.At + QueueTimeout } };
        return moved with
        {
            Placement = ModelPlacement.None,
            Owes =
                s.State == "rollback"
                    ? new("pause", Reason: "rollback_failed")
                    : new("fail", Reason: why == "assignment_error" ? "preflight_failed" : "failed_assignment"),
        };
    }

    private static ModelSession WorkerLost(ModelSession s, ModelEvent e)
    {
        Pays(s, e, "nothing");
        Unless(s.Placement.HasWorker, "lost without a worker");
        UnlessSame(e.Text("worker_id"), s.Placement.Worker, "worker_id");
        UnlessSame(e.Text("assignment_id"), s.Placement.Assignment, "assignment_id");
        var how = e.Text("reason");
        if (s.Run is not { } run)
        {
            UnlessSame(s.Placement.Kind, "held", "the placement");
            UnlessSame(e.Step, null, "the lost step");
            var awaitsPeople = s.State is "waiting_for_approval" or "paused";
            Unless(how == "lost" || (awaitsPeople && how is "stopped" or "released"), $"a worker is not lost as {how} in {s.State}");
            if (how == "released")
            {
                Unless(e.Flag("fenced"), "a worker that was given up keeps its fence");
                return s with { Placement = ModelPlacement.None };
            }

            Unless(!s.Placement.Lost, "lost twice");
            var between = s.State == "executing";
            UnlessSame(e.Flag("fenced"), between, "fenced");
            return between
                ? s with { Placement = ModelPlacement.None, Owes = new("pause", Reason: "worker_lost") }
                : s with { Placement = s.Placement with { Lost = true } };
        }

        UnlessSame(e.Step, run.Step, "the lost step");
        Unless(e.Flag("fenced"), "a worker lost in a step keeps its fence");
        Unless(how is "lost" or "restarted" or "unresponsive", $"a worker is not lost as {how}");
        Unless(how != "unresponsive" || e.At >= (run.StopBy ?? run.ResultBy), "unresponsive, before its result was due");
        var late = how == "unresponsive" && run.StopBy is null;
        Unless(how != "unresponsive" || e.Flag("silent"), "an unresponsive worker is not recorded as silent");
        Unless(how == "restarted" || !e.Flag("processes_stopped"), "only a restarted worker confirms that processes have stopped");
        var facts = s.Plan.Steps[run.Step - 1];
        var hasStopped = facts.IsLocal && (e.Flag("processes_stopped") || !(e.Flag("silent") || facts.WritesOutside));
        var debt = new Debt("unknown", run.Step, late ? "timed_out" : "worker_lost") { HasStopped = hasStopped };
        return s with { Placement = ModelPlacement.None, Owes = debt };
    }

    private static ModelSession WorkerRecovered(ModelSession s, ModelEvent e)
    {
        Pays(s, e, "nothing");
        if (e.Text("outcome") is not { } outcome)
        {
            Unless(s.Placement.Lost, "back without having been lost");
            UnlessSame(e.Text("worker_id"), s.Placement.Worker, "worker_id");
            UnlessSame(e.Text("assignment_id"), s.Placement.Assignment, "assignment_id");
            return s with { Placement = s.Placement with { Lost = false } };
        }

        // The late outcome of an abandoned attempt is recorded once. Only a withheld rollback may follow.
        var number = e.Step ?? 0;
        Unless(number >= 1 && number <= s.Steps.Length, "what became of no step");
        var rollback = e.Flag("is_rollback");
        var attempt = e.Number("attempt") ?? 1;
        var key = $"{e.Text("assignment_id")}/{number}/{attempt}{(rollback ? "/rollback" : "")}";
        UnlessSame(s.StepAt(number).Unknown, key, "the run whose end is unknown");
        var hasStopped = e.Flag("processes_stopped");
        UnlessSame(outcome == "unknown", hasStopped, "whether the worker only confirms that the run has stopped");
        Unless(!hasStopped || s.Plan.Steps[number - 1].IsLocal, "a worker confirms the end of work that runs elsewhere");
        if (hasStopped && !rollback && s.State == "paused" && s.Cursor == number && e.At <= s.RollbackIfStoppedBy)
            s = s with { Owes = TakeBack(new(s.ToTakeBack(number), "pause", s.Reason)) };
        return s.With(number, t => rollback
            ? t with { Unknown = null, Results = t.Results.Add(key) }
            : t with
            {
                Unknown = null,
                Results = t.Results.Add(key),
                Outcome = outcome,
                ExitCode = e.Number("exit_code"),
                Acted = outcome == "not_run" ? t.Acted.Remove(attempt) : t.Acted,
            });
    }
}
