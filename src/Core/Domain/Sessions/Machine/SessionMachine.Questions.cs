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
    public static OpenQuestion? OpenQuestion(Session session)
    {
        if (session.State != SessionState.Paused) return null;
        if (session.Rollback is { Remaining: [var undone, ..] } && session.Plan.Steps[undone - 1] is { Rollback.Question: { } back } step)
            return new(step, back, IsRollback: true);
        return session.Reason is null && NextStep(session) is var next && next <= session.Steps.Length
            && session.Plan.Steps[next - 1] is { Question: { } question, Omitted: null } asking
                ? new(asking, question, IsRollback: false)
                : null;
    }

    private static void Ask(SessionTurn turn, PlannedStep step) =>
        turn.Emit(new SessionPaused { To = SessionState.Paused, Detail = $"step {step.Number} ({step.Name}) needs an answer{Of(step.Ask!)}" });

    private static string Of(StepQuestion question) => question.By is { } by ? " from " + by : "";

    private static Decision Answer(SessionTurn turn, AnswerStep given)
    {
        var session = turn.Session;
        if (NoSuchStep(session, given.StepNumber) is { } none) return none;
        if (OpenQuestion(session) is not { } open || open.Step.Number != given.StepNumber)
            return RefuseStaleAnswer(session, given);
        if (given.QuestionId is { } id && id != session.PausedSeq) return RefuseStaleAnswer(session, given);
        if (given.Actor.IsProgram || given.Actor.Owner is not null)
            return SessionTurn.Refuse(ApiError.NotEligible, "service accounts and AI agents cannot answer a manual step");
        if (open.Question.By is { } by && !given.Actor.Roles.Contains(by))
            return SessionTurn.Refuse(ApiError.NotEligible,
                $"{given.Actor.Subject} is not allowed to answer this step; it requires an answer from {by}");
        if (given.CouldNot is null && !open.IsRollback && FindApprovedInAdvance(session, given.StepNumber, given.Actor) is { } approved)
            return SessionTurn.Refuse(ApiError.SelfApproval,
                $"you approved step {approved}, which depends on this answer, so another person must answer");
        Refusal? refusal = null;
        var found = given.CouldNot is null ? StepAnswers.Read(open.Question, given.Answer, given.Values, out refusal) : null;
        if (refusal is not null) return new Decision.Refused(refusal);

        var words = string.Join(
            ": ", new[] { found is [var answer, ..] ? answer.Value : "marked as failed", given.CouldNot ?? given.Notes }.OfType<string>());
        turn.Emit(new SessionDirective { Directive = "answer", Reason = words });
        Answered(turn, open, found, StepReason.Rejected, words);
        return turn.Done();
    }

    private static Decision RefuseStaleAnswer(Session session, AnswerStep given)
    {
        var step = session.Steps.ElementAtOrDefault(given.StepNumber - 1);
        var by = step is { State: not StepState.Pending, AnsweredBy: [var only] } && only != "system" ? $" ({only} answered it)" : "";
        var closed = given.QuestionId is { } id
            ? $"question {id} of step {given.StepNumber} is not open{by}"
            : $"step {given.StepNumber} has no open question{by}";
        var current = OpenQuestion(session) is { } open
            ? $". The run is now waiting on question {session.PausedSeq} for "
                + $"{(open.IsRollback ? "the rollback of " : "")}step {open.Step.Number}; read it first"
            : "";
        return SessionTurn.Refuse(ApiError.NoQuestion, $"{closed}, so your answer was not recorded{current}");
    }

    /// <summary>Completes the manual step or rollback with its answer, or fails it if <paramref name="found"/> is null.</summary>
    private static void Answered(SessionTurn turn, OpenQuestion open, ImmutableArray<NamedValue>? found, StepReason reason, string words)
    {
        var number = open.Step.Number;
        turn.Emit(new SessionResumed
        {
            To = open.IsRollback ? SessionState.Rollback : SessionState.Executing,
            Reason = open.IsRollback ? turn.Session.Rollback!.Cause : null,
            NextStep = open.IsRollback ? turn.Session.Cursor : number,
        });
        if (open.IsRollback)
        {
            RollbackAnswered(turn, number, found is null ? reason : null, words);
        }
        else if (found is { } outputs)
        {
            turn.Emit(new StepCompleted
            {
                Step = number,
                Attempt = turn.Session.Steps[number - 1].Attempt,
                Outcome = StepOutcome.Succeeded,
                Outputs = outputs,
                Detail = words,
            });
            GoOnAfterPeople(turn);
        }
        else
        {
            turn.Emit(new StepFailed
            {
                Step = number,
                Attempt = turn.Session.Steps[number - 1].Attempt,
                Outcome = StepOutcome.NotRun,
                Reason = reason,
                Detail = words,
            });
            AfterFailure(turn, number, SessionReason.StepFailed);
        }
    }

    /// <summary>Returns the open question's deadline, or null if it has no timeout.</summary>
    private static DateTimeOffset? AnswerBy(Session session) =>
        OpenQuestion(session)?.Question.TimeoutSeconds is { } seconds ? session.PausedAt + TimeSpan.FromSeconds(seconds) : null;

    private static Decision QuestionTime(SessionTurn turn)
    {
        if (AnswerBy(turn.Session) is not { } until || until > turn.Now) return SessionTurn.NoOp("not_due");
        Answered(turn, OpenQuestion(turn.Session)!, null, StepReason.Timeout, "timed out waiting for an answer");
        return turn.Done();
    }

    /// <summary>
    /// Returns a step that the person has already approved, as part of a phase or the whole plan, and that would depend on their answer.
    /// Returns null if there is none. Steps that wait for values are approved again once the values are known.
    /// </summary>
    private static int? FindApprovedInAdvance(Session session, int question, Actor person)
    {
        var approved = session.Approvals
            .Where(a => a.State == ApprovalState.Approved && a.Votes.Any(v => v.Approved && v.By == person.Subject))
            .SelectMany(a => a.Request.StepNumbers.Where(n =>
                n > question && session.Steps[n - 1] is { IsAhead: true } ahead && a.Request.Covers(n, ahead.Attempt)));
        return SuppliedValues.FindDerived(session.Plan, new HashSet<int> { question }, approved)?.Step;
    }

    /// <summary>
    /// Acquires a worker before opening the next gate, so that approval is never requested for a step that cannot run. Manual steps need no
    /// worker.
    /// </summary>
    private static void GoOnAfterPeople(SessionTurn turn)
    {
        var next = NextStep(turn.Session);
        var needsWorker = next <= turn.Session.Steps.Length && turn.Session.Plan.Steps[next - 1].Ask is null;
        if (turn.Session.Placement.Kind == PlacementKind.None && needsWorker) Seek(turn);
        else GoOn(turn, dueNow: true);
    }
}

/// <summary>A question that a paused session is waiting on.</summary>
/// <param name="Step">The manual step, or the step that is rolled back manually.</param>
/// <param name="Question">The question, with values substituted.</param>
/// <param name="IsRollback">Whether the question is for the step's rollback.</param>
internal sealed record OpenQuestion(PlannedStep Step, StepQuestion Question, bool IsRollback);
