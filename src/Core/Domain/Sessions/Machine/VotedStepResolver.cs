using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Keeps <c>approve --step 1</c> working for an ad hoc command that its diff has made step 2.</summary>
internal static class VotedStepResolver
{
    /// <summary>Returns the command's number for a vote on its diff, unless a person was asked about the diff itself.</summary>
    public static int Resolve(Session session, int number)
    {
        var plan = session.Plan;
        if (plan.RunbookId != AdHocCommand.RunbookId || plan.Steps.ElementAtOrDefault(number - 1) is not { IsDryRun: true, Database: null } diff)
            return number;
        if (session.Approvals.Any(approval => !approval.Request.Automatic && approval.Request.StepNumbers.Contains(number)))
            return number;
        return plan.Steps.First(step => step.Preview?.PreviewStepId == diff.StepId).Number;
    }
}
