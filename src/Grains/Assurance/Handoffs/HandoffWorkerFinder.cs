using Cavra.Actors.Dispatch;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Assurance.Handoffs;

/// <summary>Checks whether any worker could run a plan.</summary>
internal static class HandoffWorkerFinder
{
    /// <summary>Returns a matching worker, even a busy one. If there is none, returns the requirement that the closest match fails.</summary>
    public static async Task<(string? Worker, string? Missing)> FindWorkerAsync(
        IGrainFactory grains, TenantId tenant, SessionPlan plan, bool useWorkers, DateTimeOffset now)
    {
        // No session exists yet, so use a placeholder ID. This query does not add an entry to the queue.
        var placeholderId = new SessionId(0);
        var explanation = await grains.GetGrain<IDispatch>(DispatchKeys.ForEnvironment(tenant, plan.Environment)).ExplainWaitAsync(new()
        {
            Session = placeholderId,
            Tenant = tenant,
            Environment = plan.Environment,
            Requirements = plan.Requirements,
            SandboxProfile = plan.SandboxProfile,
            Assignment = AssignmentId.ForSession(placeholderId, 1),
            InProcess = !useWorkers,
            QueuedAt = now,
        });
        var match = explanation.Workers.FirstOrDefault(w => w.Fits || w.Rule == "full");
        if (match is not null) return (match.WorkerId.Value, null);
        return explanation.Workers is [var closest, ..]
            ? (null, $"No worker can run the check. Closest match: {closest.WorkerId} ({closest.Detail}).")
            : (null, "No worker is available.");
    }
}
