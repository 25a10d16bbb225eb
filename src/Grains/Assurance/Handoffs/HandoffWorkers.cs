using Cavra.Actors.Dispatch;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Assurance.Handoffs;

/// <summary>Checks whether any worker could run a plan.</summary>
internal static class HandoffWorkers
{
    /// <summary>Returns a matching worker, even a busy one. If there is none, returns the requirement that the closest match fails.</summary>
    public static async Task<(string? Worker, string? Missing)> Find(
        IGrainFactory grains, TenantId tenant, SessionPlan plan, bool useWorkers, DateTimeOffset now)
    {
        // No session exists yet, so use a placeholder ID. This query does not add an entry to the queue.
        var nobody = new SessionId(0);
        var explanation = await grains.GetGrain<IDispatch>(DispatchKeys.Of(tenant, plan.Environment)).Explain(new()
        {
            Session = nobody,
            Tenant = tenant,
            Environment = plan.Environment,
            Requirements = plan.Requirements,
            SandboxProfile = plan.SandboxProfile,
            Assignment = AssignmentId.For(nobody, 1),
            InProcess = !useWorkers,
            QueuedAt = now,
        });
        if (explanation.Workers.FirstOrDefault(w => w.Fits || w.Rule == "full") is { } found) return (found.WorkerId.Value, null);
        return explanation.Workers is [var near, ..]
            ? (null, $"No worker can run the check. Closest match: {near.WorkerId} ({near.Detail}).")
            : (null, "No worker is available.");
    }
}
