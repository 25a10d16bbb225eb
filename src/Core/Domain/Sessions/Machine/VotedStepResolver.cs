using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Databases;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Keeps <c>approve --step 1</c> working for an ad hoc command that its diff or check has made step 2.</summary>
internal static class VotedStepResolver
{
    /// <summary>Returns the command's number for a vote on its diff, unless a person was asked about the diff itself.</summary>
    public static int Resolve(Session session, int number)
    {
        var plan = session.Plan;
        if (plan.RunbookId != AdHocCommand.RunbookId || plan.Steps.ElementAtOrDefault(number - 1) is not { } step)
            return number;
        if (session.Approvals.Any(approval => !approval.Request.Automatic && approval.Request.StepNumbers.Contains(number)))
            return number;
        if (step.StepId == SqlScript.PrecheckStepId)
            return Resolve(session, number + 1);
        return step.FindPreviewed(plan.Steps)?.Number ?? number;
    }
}
