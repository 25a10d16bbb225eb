using Cavra.Actors.Silo.Hosting;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Hosting;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>Formats startup errors for the console. Extends <see cref="StartupErrors"/> with the failures of the in-process worker.</summary>
internal static class StartProblem
{
    /// <summary>Returns a user-facing message for the error, or null for an unexpected error whose stack trace should be shown.</summary>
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
