using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>Rules for manual steps and manual rollbacks: the session waits for a person's answer until the step's timeout.</summary>
internal static partial class SessionReferenceModel
{
    /// <summary>A question that a paused session asks a person.</summary>
    /// <param name="TimeoutSeconds">The time limit in seconds, or null for no limit.</param>
    /// <param name="IsRollback">Whether the question requests a manual rollback of the step.</param>
    internal sealed record ModelQuestion(int Step, int? TimeoutSeconds, bool IsRollback);

    /// <summary>Returns the open question of a paused session, or null if the session is waiting for a directive.</summary>
    public static ModelQuestion? FindOpenQuestion(ModelSession session)
    {
        if (session.State != "paused") return null;
        if (session.Rollback is { Remaining: [var rollbackStep, ..] })
            return new(rollbackStep, session.Plan.Steps[rollbackStep - 1].ManualRollbackTimeoutSeconds, IsRollback: true);
        return session.Reason is null && IsNextStepManual(session)
            ? new(session.NextStep, session.Plan.Steps[session.NextStep - 1].AnswerTimeoutSeconds, IsRollback: false)
            : null;
    }

    private static bool IsNextStepManual(ModelSession session) =>
        session.NextStep <= session.Steps.Length && session.Plan.Steps[session.NextStep - 1].IsManual;

    /// <summary>
    /// Returns the follow-up to a user's action: a worker search if a command is next and no worker is assigned, otherwise the next item in
    /// the plan.
    /// </summary>
    private static RequiredFollowUp GetFollowUpAfterUserAction(ModelSession session) =>
        session.Placement.Kind == "none" && session.NextStep <= session.Steps.Length && !IsNextStepManual(session) ? RequiredFollowUp.WorkerSearch : new("forward", Reason: "now");

    private static ModelSession ApplyAnswerDirective(ModelSession session)
    {
        var question = FindOpenQuestion(session) ?? throw new Objection("an answer to nothing");
        return session with { FollowUp = new("answer", question.Step) };
    }

    private static bool HasQuestionTimedOut(ModelSession session, ModelEvent e) =>
        session.FollowUp.Kind == "nothing" && FindOpenQuestion(session) is { TimeoutSeconds: { } seconds }
            && session.PausedAt + TimeSpan.FromSeconds(seconds) <= e.At;

    private static ModelSession ApplyResumeAfterQuestion(ModelSession session, ModelEvent e)
    {
        var question = FindOpenQuestion(session)!;
        var next = question.IsRollback ? session.Cursor : question.Step;
        RequireEqual(e.GetInt32("next_step"), next, "next_step");
        var moved = ApplyTransitionWithReason(session, e, question.IsRollback ? "rollback" : "executing", question.IsRollback ? session.Rollback!.Cause : null);
        return moved with
        {
            Cursor = next,
            ResumedAtStep = next,
            IsPauseRequested = false,
            FollowUp = new(session.FollowUp.Kind == "answer" ? "answered" : "unanswered", question.Step),
        };
    }

    private static ModelSession ApplyManualStepCompleted(ModelSession session, ModelEvent e)
    {
        var number = RequireAnsweredStep(session, e, session.GetStep(session.FollowUp.Step).Attempt);
        RequireEqual(e.GetString("outcome"), "succeeded", "outcome");
        var done = session.WithStep(number, t => t with { State = "succeeded", Reason = null, Outcome = "succeeded" }) with { Cursor = number + 1 };
        return done with { FollowUp = GetFollowUpAfterUserAction(done) };
    }

    private static ModelSession ApplyManualStepFailed(ModelSession session, ModelEvent e)
    {
        var reason = session.FollowUp.Kind == "answered" ? "rejected" : "timeout";
        var number = RequireAnsweredStep(session, e, session.GetStep(session.FollowUp.Step).Attempt);
        RequireEqual(e.GetString("outcome"), "not_run", "outcome");
        RequireEqual(e.GetString("reason"), reason, "reason");
        var failed = session.WithStep(number, t => t with { State = "failed", Reason = reason, Outcome = "not_run" });
        return failed with { FollowUp = new("failure", number, "step_failed") };
    }

    private static ModelSession ApplyManualRollbackCompleted(ModelSession session, ModelEvent e)
    {
        var number = RequireAnsweredStep(session, e, session.GetStep(session.FollowUp.Step).RollbackAttempt + 1);
        var succeeded = e.GetString("outcome") == "succeeded";
        Require(succeeded ? session.FollowUp.Kind == "answered" : e.GetString("outcome") == "not_run", $"a person's rollback ends as {e.GetString("outcome")}");
        RequireEqual(e.GetString("reason"), succeeded ? null : session.FollowUp.Kind == "answered" ? "rejected" : "timeout", "reason");
        var updated = session.WithStep(number, t => t with { State = succeeded ? "rolled_back" : t.State, RollbackAttempt = t.RollbackAttempt + 1 }) with
        {
            Rollback = session.Rollback! with { Remaining = session.Rollback.Remaining.RemoveAt(0) },
        };
        return updated with { FollowUp = succeeded ? GetFollowUpAfterRollbackStep(updated) : new("pause", Reason: "rollback_failed") };
    }

    private static int RequireAnsweredStep(ModelSession session, ModelEvent e, int attempt)
    {
        RequireEqual(e.Step, session.FollowUp.Step, "the step that was answered");
        RequireEqual(e.GetInt32("attempt"), attempt, "the attempt that was answered");
        return session.FollowUp.Step;
    }
}
