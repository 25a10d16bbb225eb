using Cavra.Actors.Identity;

namespace Cavra.Actors.Workers;

/// <summary>
/// Removes a worker on behalf of an operator. The actor and reason travel in the request context because silos of the previous release have
/// no removal method. Those silos still unregister the worker, but record it as a voluntary exit.
/// </summary>
public static class WorkerRemoval
{
    private const string By = "cavra.removed-by";
    private const string Why = "cavra.removed-why";

    /// <summary>The actor and reason of the removal in the current grain call, or null if the worker is unregistering itself.</summary>
    public static (Actor Actor, string Reason)? Asked =>
        RequestContext.Get(By) is Actor actor ? (actor, RequestContext.Get(Why) as string ?? "") : null;

    /// <summary>
    /// Removes the worker. Refused with <c>worker_has_sessions</c> while it holds sessions. A worker that is still running will register
    /// again.
    /// </summary>
    public static async Task<WorkerReply> Remove(this IAgentWorker worker, Actor actor, string reason)
    {
        RequestContext.Set(By, actor);
        RequestContext.Set(Why, reason);
        try
        {
            return await worker.Unregister();
        }
        finally
        {
            RequestContext.Remove(By);
            RequestContext.Remove(Why);
        }
    }
}
