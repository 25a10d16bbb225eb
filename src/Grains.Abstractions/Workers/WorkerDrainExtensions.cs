using Cavra.Actors.Identity;

namespace Cavra.Actors.Workers;

/// <summary>Requests a drain that survives restarts. The option travels in the request context, so the grain's interface keeps its version.</summary>
public static class WorkerDrainExtensions
{
    private const string KeepKey = "cavra.keep-drained";

    /// <summary>Whether the current grain call comes from <see cref="KeepDrainedAsync"/>.</summary>
    public static bool IsKeptDrainRequested => RequestContext.Get(KeepKey) is true;

    /// <summary>Drains the worker until an admin undrains or removes it.</summary>
    public static async Task<WorkerReply> KeepDrainedAsync(this IAgentWorker worker, Actor actor, string reason)
    {
        RequestContext.Set(KeepKey, true);
        try
        {
            return await worker.DrainAsync(actor, reason);
        }
        finally
        {
            RequestContext.Remove(KeepKey);
        }
    }
}
