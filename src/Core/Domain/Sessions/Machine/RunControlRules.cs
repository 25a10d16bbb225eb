using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Policy.StepChecks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Limits who can retry, resume, roll back or cancel another person's run, and what they can approve afterward.</summary>
internal static class RunControlRules
{
    /// <summary>Returns whether <see cref="FindRefusal"/> needs a <see cref="ChangeLookup"/> in its context.</summary>
    public static bool NeedsLookup(Session session, SessionCommand command, DecisionContext context) =>
        IsChecked(session, command) && context.Policy is { } policy && RunControlChecker.NeedsLookup(policy);

    public static Refusal? FindRefusal(Session session, SessionCommand command, DecisionContext context)
    {
        if (!IsChecked(session, command) || StepCheckRequestFactory.Create(session, context) is not { } request) return null;
        if (RunControlChecker.FindObstacle(request, command.Actor, ContinuesRun(command)) is not { } rule) return null;

        var detail = $"You cannot control run {session.Id}, because a requirement applies to you: {rule.Reason} "
            + $"Ask {GetResponsiblePerson(session)}, or someone else to whom it does not apply.";
        return Refusal.Create(ApiError.PolicyDenied, detail) with { Rules = [rule] };
    }

    /// <summary>Records who revived the steps of a rejected request. Resuming skips only the first of them, and asks for the others again.</summary>
    public static Session ApplyContinued(Session session, SessionDirective e)
    {
        if (session.Approvals is not [.., { State: ApprovalState.Rejected } rejected]) return session;

        // The rules for requesters already cover the person responsible for the run.
        var person = e.Owner ?? e.CausedBy;
        var reviver = person == GetResponsiblePerson(session) ? null : person;
        return session.WithSteps(rejected.Request.StepNumbers.AsSpan(), step => step with { RevivedBy = reviver, RetryReason = e.Reason });
    }

    /// <summary>Returns whether a step that is neither a proven read nor a preview is running, or may have had an effect.</summary>
    public static bool HasStartedChange(Session session) => session.Steps
        .Where(step => step.State == StepState.Running || step.MayHaveActed || session.RunningStep == step.Number)
        .Any(step => session.Plan.Steps[step.Number - 1] is { IsChange: true, Login: not TargetLogins.Read });

    private static bool IsChecked(Session session, SessionCommand command)
    {
        // A backout and a withdrawal, such as a webhook's of its own request, are automatic.
        if (command is CancelSession { IsWithdrawal: true })
            return false;
        if (session.Ended || command is not (GiveDirective or RollBackSession or CancelSession { Backout: false, OnlyWhileWaiting: false }))
            return false;

        // The check before each step covers the requester. An agent that acts in a person's name has that person's subject.
        var actor = command.Actor;
        var requesterKind = session.Facts?.Requester ?? session.Origin?.Source ?? SessionSource.Person;
        if (actor.Subject == session.RequestedBy && actor.Source == requesterKind) return false;

        // Someone must be able to stop a run that only a schedule or an account may start.
        return ContinuesRun(command) || actor.Source != SessionSource.Person || actor.Subject != GetResponsiblePerson(session);
    }

    private static bool ContinuesRun(SessionCommand command) => command is GiveDirective { Directive: DirectiveKind.Retry or DirectiveKind.Resume };

    private static string GetResponsiblePerson(Session session) => session.RequestedByOwner ?? session.RequestedBy;
}
