using Cavra.Actors.Silo.Hosting;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Hosting;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>Adds the failures of the in-process worker to <see cref="StartupErrors"/>.</summary>
internal static class StartProblem
{
    /// <summary>Returns the message, or null for an unexpected error whose stack trace should be shown.</summary>
    public static string? Explain(Exception e, ServerSettings? settings) =>
        e switch
        {
            AgentStartException => e.Message,
            AgentServerException refusal =>
                $"the cluster rejected worker {settings?.Host} ({refusal.Code}): "
                    + $"{refusal.Message} Set CAVRA_HOST to a unique name on each server that has the worker role.",
            _ => StartupErrors.Explain(e, settings),
        };
}
