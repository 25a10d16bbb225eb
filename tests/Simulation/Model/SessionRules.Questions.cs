using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>Rules for manual steps and manual rollbacks: the session waits for a person's answer until the step's timeout.</summary>
internal static partial class SessionRules
{
    /// <summary>A question that a paused session asks a person.</summary>
    /// <param name="Within">The time limit in seconds, or null for no limit.</param>
    /// <param name="TakesBack">Whether the question requests a manual rollback of the step.</param>
    internal sealed record Question(int Step, int? Within, bool TakesBack);

    /// <summary>Returns the open question of a paused session, or null if the session is waiting for a directive.</summary>
    public static Question? Asked(ModelSession s)
    {
        if (s.State != "paused") return null;
        if (s.Rollback is { Remaining: [var back, ..] }) return new(back, s.Plan.Steps[back - 1].TakenBackWithin, TakesBack: true);
        return s.Reason is null && AsksNext(s) ? new(s.Next, s.Plan.Steps[s.Next - 1].AnsweredWithin, TakesBack: false) : null;
    }

    private static bool AsksNext(ModelSession s) => s.Next <= s.Steps.Length && s.Plan.Steps[s.Next - 1].IsAsked;

    /// <summary>
    /// Returns the follow-up to a user's action: a worker search if a command is next and no worker is assigned, otherwise the next item in
    /// the plan.
    /// </summary>
    private static Debt AfterPeople(ModelSession s) =>
        s.Placement.Kind == "none" && s.Next <= s.Steps.Length && !AsksNext(s) ? Debt.Search : new("forward", Reason: "now");

    private static ModelSession Answering(ModelSession s)
    {
        var asked = Asked(s) ?? throw new Objection("an answer to nothing");
        return s with { Owes = new("answer", asked.Step) };
    }

    private static bool IsLate(ModelSession s, ModelEvent e) =>
        s.Owes.Kind == "nothing" && Asked(s) is { Within: { } seconds } && s.PausedAt + TimeSpan.FromSeconds(seconds) <= e.At;

    private static ModelSession GoesOnAnswered(ModelSession s, ModelEvent e)
    {
        var asked = Asked(s)!;
        var next = asked.TakesBack ? s.Cursor : asked.Step;
        UnlessSame(e.Number("next_step"), next, "next_step");
        var moved = MovesBecause(s, e, asked.TakesBack ? "rollback" : "executing", asked.TakesBack ? s.Rollback!.Cause : null);
        return moved with
        {
            Cursor = next,
            ResumedAt = next,
            PauseAsked = false,
            Owes = new(s.Owes.Kind == "answer" ? "answered" : "unanswered", asked.Step),
        };
    }

    private static ModelSession DoneByHand(ModelSession s, ModelEvent e)
    {
        var number = OfAnswer(s, e, s.StepAt(s.Owes.Step).Attempt);
        UnlessSame(e.Text("outcome"), "succeeded", "outcome");
        var done = s.With(number, t => t with { State = "succeeded", Reason = null, Outcome = "succeeded" }) with { Cursor = number + 1 };
        return done with { Owes = AfterPeople(done) };
    }

    private static ModelSession NotDoneByHand(ModelSession s, ModelEvent e)
    {
        var reason = s.Owes.Kind == "answered" ? "rejected" : "timeout";
        var number = OfAnswer(s, e, s.StepAt(s.Owes.Step).Attempt);
        UnlessSame(e.Text("outcome"), "not_run", "outcome");
        UnlessSame(e.Text("reason"), reason, "reason");
        var failed = s.With(number, t => t with { State = "failed", Reason = reason, Outcome = "not_run" });
        return failed with { Owes = new("failure", number, "step_failed") };
    }

    private static ModelSession TakenBackByHand(ModelSession s, ModelEvent e)
    {
        var number = OfAnswer(s, e, s.StepAt(s.Owes.Step).RollbackAttempt + 1);
        var well = e.Text("outcome") == "succeeded";
        Unless(well ? s.Owes.Kind == "answered" : e.Text("outcome") == "not_run", $"a person's rollback ends as {e.Text("outcome")}");
        UnlessSame(e.Text("reason"), well ? null : s.Owes.Kind == "answered" ? "rejected" : "timeout", "reason");
        var over = s.With(number, t => t with { State = well ? "rolled_back" : t.State, RollbackAttempt = t.RollbackAttempt + 1 }) with
        {
            Rollback = s.Rollback! with { Remaining = s.Rollback.Remaining.RemoveAt(0) },
        };
        return over with { Owes = well ? AfterOneBack(over) : new("pause", Reason: "rollback_failed") };
    }

    private static int OfAnswer(ModelSession s, ModelEvent e, int attempt)
    {
        UnlessSame(e.Step, s.Owes.Step, "the step that was answered");
        UnlessSame(e.Number("attempt"), attempt, "the attempt that was answered");
        return s.Owes.Step;
    }
}
