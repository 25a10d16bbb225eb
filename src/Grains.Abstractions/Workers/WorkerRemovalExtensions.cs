using Cavra.Actors.Identity;

namespace Cavra.Actors.Workers;

/// <summary>
/// Removes a worker on behalf of an operator. The actor and reason travel in the request context because silos of the previous release have
/// no removal method. Those silos still unregister the worker, but record it as a voluntary exit.
/// </summary>
public static class WorkerRemovalExtensions
{
    private const string ActorKey = "cavra.removed-by";
    private const string ReasonKey = "cavra.removed-why";

    /// <summary>The actor and reason of the removal in the current grain call, or null if the worker is unregistering itself.</summary>
    public static (Actor Actor, string Reason)? CurrentRequest =>
        RequestContext.Get(ActorKey) is Actor actor ? (actor, RequestContext.Get(ReasonKey) as string ?? "") : null;

    /// <summary>Removes the worker and retires its keys. Refused with <c>worker_has_sessions</c> while it holds sessions.</summary>
    public static async Task<WorkerReply> RemoveWorkerAsync(this IAgentWorker worker, Actor actor, string reason)
    {
        RequestContext.Set(ActorKey, actor);
        RequestContext.Set(ReasonKey, reason);
        try
        {
            return await worker.UnregisterAsync();
        }
        finally
        {
            RequestContext.Remove(ActorKey);
            RequestContext.Remove(ReasonKey);
        }
    }
}
