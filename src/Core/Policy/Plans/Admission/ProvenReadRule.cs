using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans.Admission;

/// <summary>Refuses an ad hoc command that was sent as a read, but is not proven to be one. A read that needs approval is still a read.</summary>
public static class ProvenReadRule
{
    /// <summary>Returns the refusal. Returns null for a proven read, and for a command that is denied or has invalid targets anyway.</summary>
    public static Refusal? FindRefusal(PlanRequest request, PlanReply reply)
    {
        if (request.Command is not { RequiresProvenRead: true } || reply.Plan is not { } plan || !reply.Problems.All(IsRequirementForChanges))
            return null;
        if (plan.Steps.LastOrDefault(step => !step.IsProvenReadOnly) is not { } unproven)
            return null;
        return Refusal.Create(ApiError.NotReadOnly, $"Cavra cannot prove that `{unproven.Name}` only reads, so nothing ran. Submit it as a change.");
    }

    private static bool IsRequirementForChanges(Refusal problem) =>
        ApiError.IsAnyOf(problem.Code, ApiError.RollbackRequired, ApiError.TicketRequired, ApiError.QuorumUnsatisfiable);
}
