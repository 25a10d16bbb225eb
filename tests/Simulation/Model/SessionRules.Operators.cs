using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>Rules for pauses, operator directives and terminal states.</summary>
internal static partial class SessionRules
{
    private static ModelSession Paused(ModelSession s, ModelEvent e)
    {
        if (s.Owes.Kind == "failure") s = s with { Owes = IsHeldBack(s, e) ? new("pause", Reason: "step_failed") : OwedByFailure(s) };
        var debt = s.Owes;
        string? reason;
        switch (debt.Kind)
        {
            case "pause":
                reason = debt.Reason;
                break;
            case "forward":
                Unless(s.PauseAsked || AsksNext(s), "a pause that nobody asked for");
                reason = null;
                break;
            case "ask_back":
                UnlessSame(e.Step, debt.Step, "the step that a person takes back");
                reason = s.Rollback!.Cause ?? "rolled_back";
                break;
            case "leave":
                reason = null;
                break;
            case "nothing" when s.Rollback is not null && s.Placement.Kind == "searching":
                Unless(e.At >= s.Placement.GiveUpAt, "the search for a rollback's worker is given up too early");
                reason = "rollback_failed";
                break;
            case "nothing" when s is { State: "queued", WaitUntil: not null } && e.Text("reason") == "timed_out":
                Unless(e.At >= s.Placement.GiveUpAt, "the wait for targets is given up too early");
                reason = "timed_out";
                break;
            case "nothing":
                Unless(s.Run is null && s.State is "queued" or "assigning_worker" or "executing", $"paused at once in {s.State}");
                reason = null;
                break;
            default:
                throw new Objection($"session.paused where {debt.Kind} is owed in {s.State}");
        }

        UnlessSame(e.Flag("is_rollback"), debt.Kind == "ask_back", "whether a person is to take a step back");
        UnlessSame(e.Instant("rollback_if_stopped_by"), debt.AwaitsConfirmation ? e.At + CrashConfirmationWindow : null, "rollback_if_stopped_by");
        var moved = MovesBecause(s, e, "paused", reason);
        return moved with
        {
            RollbackIfStoppedBy = e.Instant("rollback_if_stopped_by"),
            PausedAt = e.At,
            Placement = s.Placement.Kind == "held" ? s.Placement : ModelPlacement.None,
            Rollback = debt.Kind == "ask_back" ? s.Rollback : null,
            PauseAsked = false,
            WaitUntil = null,
            Owes = Debt.Nothing,
        };
    }

    /// <summary>
    /// Returns whether a host failed while a pending pause held back the other hosts. The session then pauses regardless of the runbook's
    /// failure setting.
    /// </summary>
    private static bool IsHeldBack(ModelSession s, ModelEvent e) =>
        s is { PauseAsked: true, Owes.IsLate: false } && s.Plan.Steps[s.Owes.Step - 1].Hosts > 1 && e.Text("reason") == "step_failed";

    private static ModelSession Directed(ModelSession s, ModelEvent e)
    {
        Pays(s, e, "nothing");
        Unless(!string.IsNullOrEmpty(e.Text("reason")), "a directive without a reason");
        switch (e.Text("directive"))
        {
            case "pause":
                var stopBy = e.Instant("stop_by");
                Unless(
                    s is { State: "executing", Run.StopBy: null } && (!s.PauseAsked || stopBy is not null) && e.Flag("after_step"),
                    "a pause after the step where none runs, or asked for twice"
                );
                if (stopBy is not null) UnlessSame(stopBy, e.At + StopTimeout, "stop_by");
                return s with { PauseAsked = true, Run = s.Run! with { StopBy = stopBy } };
            case "retry":
                Unless(s.State == "paused" && Again(s).Any(), "nothing to retry");
                return s with { Owes = new("retry") { Group = GroupNear(s) } };
            case "resume":
                UnlessSame(s.State, "paused", "the state that is resumed");
                return s with { Owes = new("resume") };
            case "cancel":
                UnlessSame(s.State, "paused", "the state that a directive cancels");
                return s with { Owes = new("cancel") };
            case "rollback":
                return RollbackAsked(s, e);
            case "answer":
                return Answering(s);
            default:
                throw new Objection($"{e.Text("directive")} is no directive");
        }
    }

    private static ModelSession RollbackAsked(ModelSession s, ModelEvent e)
    {
        Unless(s.State is "executing" or "waiting_for_approval" or "paused", $"a rollback by hand in {s.State}");
        var only = e.Number("rollback_step") ?? 0;
        Unless(only >= 0 && only <= s.Steps.Length, "a rollback of no step");
        if (s.Run is { } run)
        {
            Unless(run.StopFor is null, "stopped twice");
            Unless(
                only == 0 || s.CanTakeBack(only) || (only == run.Step && s.Plan.Steps[only - 1].HasRollback),
                $"step {only} cannot be rolled back"
            );
            UnlessSame(e.Instant("stop_by"), e.At + StopTimeout, "stop_by");
            return s with { Run = run with { StopFor = only, StopBy = e.At + StopTimeout } };
        }

        UnlessSame(e.Instant("stop_by"), null, "stop_by");
        var debt = AfterStop(s, only, lost: false);
        UnlessSame(debt.Kind, "take_back", "what a rollback leads to");
        return s.State == "paused" && only == 0 ? s with { Owes = TakeBack(debt.Rollback! with { CauseOpen = true }) } : s with { Owes = debt };
    }

    private static ModelSession Resumed(ModelSession s, ModelEvent e)
    {
        if (s.Owes.Kind == "answer" || IsLate(s, e)) return GoesOnAnswered(s, e);
        var debt = Pays(s, e, "resume", "resume_retry");
        var next = debt.Kind == "resume_retry" || s.Cursor > s.Steps.Length || s.StepAt(s.Cursor).Ahead ? s.Cursor : s.Cursor + 1;
        UnlessSame(e.Number("next_step"), next, "next_step");
        var moved = MovesBecause(s, e, s.Ready ? "executing" : "queued", null) with { Cursor = next, ResumedAt = next, PauseAsked = false };
        return moved with { Owes = AfterPeople(moved) };
    }

    private static ModelSession Completed(ModelSession s, ModelEvent e)
    {
        Pays(s, e, "forward");
        Unless(!s.PauseAsked, "completed where a pause was asked for");
        Unless(s.Next > s.Steps.Length, $"completed before step {s.Next}");
        Unless(NextGate(s) is null, "completed before the last approval");
        return End(s, e, "completed", null);
    }

    private static ModelSession Failed(ModelSession s, ModelEvent e)
    {
        if (s.Owes.Kind == "failure") s = s with { Owes = OwedByFailure(s) };
        if (s is { Owes.Kind: "nothing", State: "queued", Placement.Kind: "searching" })
        {
            Unless(e.At >= s.Placement.GiveUpAt, "the search is given up too early");
            Unless(s.WaitUntil is null, "what waits for targets is paused, not failed");
            return End(s, e, "failed", "failed_assignment");
        }

        return End(s, e, "failed", Pays(s, e, "fail").Reason);
    }

    private static ModelSession Cancelled(ModelSession s, ModelEvent e)
    {
        Pays(s, e, "nothing", "cancel", "leave");
        Unless(s.Run is null, "cancelled, and a run left without an end");
        Unless(s.Open is null, "cancelled, and an approval left open");
        var reason = e.Text("reason");
        Unless(reason is "cancelled_by_operator" or "backout", $"cancelled as {reason}");
        return End(s, e, "cancelled", reason);
    }

    private static ModelSession End(ModelSession s, ModelEvent e, string state, string? reason) =>
        MovesBecause(s, e, state, reason) with
        {
            Placement = ModelPlacement.None,
            Run = null,
            Rollback = null,
            PauseAsked = false,
            Owes = Debt.Nothing,
        };
}
