using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Handles manual steps: the session pauses with a question, and the answer replaces a worker's result.</summary>
internal static partial class SessionMachine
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

    private static void PauseForAnswer(SessionTurn turn, PlannedStep step) =>
        turn.EmitEvent(new SessionPaused
        {
            To = SessionState.Paused,
            Detail = $"{turn.Session.Labels.MentionWithName(step.Number)} needs an answer{FormatRespondent(step.Ask!)}"
        });

    private static string FormatRespondent(StepQuestion question) => question.By is { } role ? " from " + role : "";

    private static SessionDecision HandleAnswer(SessionTurn turn, AnswerStep command)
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
        Refusal? refusal = null;
        var outputs = command.CouldNot is null
            ? ManualStepAnswerValidator.ValidateAnswer(open.Question, command.Answer, command.Values, out refusal)
            : null;
        if (refusal is not null) return new SessionDecision.Refused(refusal);

        var detail = string.Join(
            ": ", new[] { outputs is [var answer, ..] ? answer.Value : "marked as failed", command.CouldNot ?? command.Notes }.OfType<string>());
        turn.EmitEvent(new SessionDirective { Directive = "answer", Reason = detail });
        CompleteQuestion(turn, open, outputs, StepReason.Rejected, detail);
        return turn.ToAcceptedDecision();
    }

    private static SessionDecision RefuseStaleAnswer(Session session, AnswerStep command)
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

    /// <summary>Completes the manual step or rollback with its answer, or fails it if <paramref name="answerValues"/> is null.</summary>
    private static void CompleteQuestion(
        SessionTurn turn, OpenQuestion open, ImmutableArray<NamedValue>? answerValues, StepReason reason, string detail)
    {
        var number = open.Step.Number;
        turn.EmitEvent(new SessionResumed
        {
            To = open.IsRollback ? SessionState.Rollback : SessionState.Executing,
            Reason = open.IsRollback ? turn.Session.Rollback!.Cause : null,
            NextStep = open.IsRollback ? turn.Session.Cursor : number,
        });
        if (open.IsRollback)
        {
            CompleteManualRollback(turn, number, answerValues is null ? reason : null, detail);
        }
        else if (answerValues is { } outputs)
        {
            turn.EmitEvent(new StepCompleted
            {
                Step = number,
                Attempt = turn.Session.Steps[number - 1].Attempt,
                Outcome = StepOutcome.Succeeded,
                Outputs = outputs,
                Detail = detail,
            });
            AdvanceOrQueueForWorker(turn);
        }
        else
        {
            turn.EmitEvent(new StepFailed
            {
                Step = number,
                Attempt = turn.Session.Steps[number - 1].Attempt,
                Outcome = StepOutcome.NotRun,
                Reason = reason,
                Detail = detail,
            });
            HandleStepFailure(turn, number, SessionReason.StepFailed);
        }
    }

    /// <summary>Returns the open question's deadline, or null if it has no timeout.</summary>
    private static DateTimeOffset? GetAnswerDeadline(Session session) =>
        FindOpenQuestion(session)?.Question.TimeoutSeconds is { } seconds ? session.PausedAt + TimeSpan.FromSeconds(seconds) : null;

    private static SessionDecision CheckQuestionTimeout(SessionTurn turn)
    {
        if (GetAnswerDeadline(turn.Session) is not { } deadline || deadline > turn.Now)
            return SessionTurn.CreateNoOp("not_due");
        CompleteQuestion(turn, FindOpenQuestion(turn.Session)!, null, StepReason.Timeout, "timed out waiting for an answer");
        return turn.ToAcceptedDecision();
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

    /// <summary>
    /// Acquires a worker before opening the next gate, so that approval is never requested for a step that cannot run. Manual steps need no
    /// worker.
    /// </summary>
    private static void AdvanceOrQueueForWorker(SessionTurn turn)
    {
        var next = turn.Session.GetNextStepNumber();
        var needsWorker = next <= turn.Session.Steps.Length && turn.Session.Plan.Steps[next - 1].Ask is null;
        if (turn.Session.Placement.Kind == PlacementKind.None && needsWorker && turn.Session.Plan.RequestedGrant is null)
            turn.Placement.QueueForWorker();
        else
            AdvanceSession(turn, ignoreRetryDelay: true);
    }
}

/// <summary>A question that a paused session is waiting on.</summary>
/// <param name="Step">The manual step, or the step that is rolled back manually.</param>
/// <param name="Question">The question, with values substituted.</param>
/// <param name="IsRollback">Whether the question is for the step's rollback.</param>
internal sealed record OpenQuestion(PlannedStep Step, StepQuestion Question, bool IsRollback);
