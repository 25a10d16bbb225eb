using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Keeps the open question of a manual step. The session pauses, and the answer replaces a worker's result.</summary>
internal sealed class QuestionTracker(SessionTurn turn)
{
    /// <summary>
    /// Returns the question that the session is waiting on, or null if there is none. After a failure, the session waits for a directive
    /// before it asks a question.
    /// </summary>
    public static OpenQuestion? FindOpenQuestion(Session session)
    {
        if (session.State != SessionState.Paused) return null;
        if (session.Rollback is { Remaining: [var rollbackStep, ..] }
            && session.Plan.Steps[rollbackStep - 1] is { Rollback.Question: { } rollbackQuestion } step)
            return new(step, rollbackQuestion, IsRollback: true);
        return session.Reason is null && session.GetNextStepNumber() is var next && next <= session.Steps.Length
            && session.Plan.Steps[next - 1] is { Question: { } question, Omitted: null } manualStep
                ? new(manualStep, question, IsRollback: false)
                : null;
    }

    /// <summary>Returns the open question's deadline, or null if it has no timeout.</summary>
    public static DateTimeOffset? GetAnswerDeadline(Session session) =>
        FindOpenQuestion(session)?.Question.TimeoutSeconds is { } seconds ? session.PausedAt + TimeSpan.FromSeconds(seconds) : null;

    public void PauseForAnswer(PlannedStep step) =>
        turn.EmitEvent(new SessionPaused
        {
            To = SessionState.Paused,
            Detail = $"{turn.Session.Labels.MentionWithName(step.Number)} needs an answer{FormatRespondent(step.Ask!)}"
        });

    public static string FormatRespondent(StepQuestion question) => question.By is { } role ? " from " + role : "";

    /// <summary>Returns a refusal unless the answer is for the open question, and its sender may give it.</summary>
    public SessionDecision? RefuseAnswer(AnswerStep command)
    {
        var session = turn.Session;
        var notFound = SessionTurn.RefuseIfStepNotFound(session, command.StepNumber);
        if (notFound is not null) return notFound;
        if (FindOpenQuestion(session) is not { } open || open.Step.Number != command.StepNumber)
            return RefuseStaleAnswer(session, command);
        if (command.QuestionId is { } id && id != session.PausedSeq)
            return RefuseStaleAnswer(session, command);
        if (command.Actor.IsProgram || command.Actor.Owner is not null)
            return SessionTurn.CreateRefusal(ApiError.NotEligible, "service accounts and AI agents cannot answer a manual step");
        if (open.Question.By is { } role && !command.Actor.Roles.Contains(role))
            return SessionTurn.CreateRefusal(ApiError.NotEligible,
                $"{command.Actor.Subject} is not allowed to answer this step; it requires an answer from {role}");
        if (command.CouldNot is null && !open.IsRollback && FindPreapprovedDependentStep(session, command.StepNumber, command.Actor) is { } approved)
            return SessionTurn.CreateRefusal(ApiError.SelfApproval,
                $"you approved step {approved}, which depends on this answer, so another person must answer");
        return null;
    }

    public static SessionDecision RefuseStaleAnswer(Session session, AnswerStep command)
    {
        var step = session.Steps.ElementAtOrDefault(command.StepNumber - 1);
        var answeredByText = step is { State: not StepState.Pending, AnsweredBy: [var respondent] } && respondent != "system"
            ? $" ({respondent} answered it)"
            : "";
        var closed = command.QuestionId is { } id
            ? $"question {id} of step {command.StepNumber} is not open{answeredByText}"
            : $"step {command.StepNumber} has no open question{answeredByText}";
        var current = FindOpenQuestion(session) is { } open
            ? $". The run is now waiting on question {session.PausedSeq} for "
                + $"{(open.IsRollback ? "the rollback of " : "")}step {open.Step.Number}; read that question before you answer"
            : "";
        return SessionTurn.CreateRefusal(ApiError.NoQuestion, $"{closed}, so your answer was not recorded{current}");
    }

    public static SessionDecision RefuseWhileOpen(OpenQuestion open) => SessionTurn.CreateRefusal(
        ApiError.QuestionOpen,
        $"{(open.IsRollback ? "the rollback of " : "")}step {open.Step.Number} is waiting for an answer: answer it or mark it as failed");

    /// <summary>Completes the manual step or rollback with its answer, or fails it if <paramref name="answerValues"/> is null.</summary>
    public Continuation Complete(
        OpenQuestion open, ImmutableArray<NamedValue>? answerValues, StepReason reason, string detail)
    {
        var number = open.Step.Number;
        turn.EmitEvent(new SessionResumed
        {
            To = open.IsRollback ? SessionState.Rollback : SessionState.Executing,
            Reason = open.IsRollback ? turn.Session.Rollback!.Cause : null,
            NextStep = open.IsRollback ? turn.Session.Cursor : number,
        });
        if (open.IsRollback)
            return turn.Rollbacks.CompleteManual(number, answerValues is null ? reason : null, detail);
        var attempt = turn.Session.Steps[number - 1].Attempt;
        if (answerValues is { } outputs)
        {
            turn.EmitEvent(
                new StepCompleted { Step = number, Attempt = attempt, Outcome = StepOutcome.Succeeded, Outputs = outputs, Detail = detail });
            return Continuation.Resume;
        }

        turn.EmitEvent(new StepFailed { Step = number, Attempt = attempt, Outcome = StepOutcome.NotRun, Reason = reason, Detail = detail });
        return turn.Failures.HandleStepFailure(number, SessionReason.StepFailed);
    }

    /// <summary>
    /// Returns a step that the person has already approved, as part of a phase or the whole plan, and that would depend on their answer.
    /// Returns null if there is none. Steps that wait for values are approved again once the values are known.
    /// </summary>
    private static int? FindPreapprovedDependentStep(Session session, int question, Actor person)
    {
        var approved = session.Approvals
            .Where(a => a.State == ApprovalState.Approved && a.Votes.Any(v => v.Approved && v.By == person.Subject && v.MustBeIndependent()))
            .SelectMany(a => a.Request.StepNumbers.Where(n =>
                n > question && session.Steps[n - 1] is { IsAhead: true } pending && a.Request.CoversAttempt(n, pending.Attempt)));
        return AnswerDependencyAnalyzer.FindDependentStep(session.Plan, new HashSet<int> { question }, approved)?.Step;
    }
}

/// <summary>A question that a paused session is waiting on.</summary>
/// <param name="Step">The manual step, or the step that is rolled back manually.</param>
/// <param name="Question">The question, with values substituted.</param>
/// <param name="IsRollback">Whether the question is for the step's rollback.</param>
internal sealed record OpenQuestion(PlannedStep Step, StepQuestion Question, bool IsRollback);
