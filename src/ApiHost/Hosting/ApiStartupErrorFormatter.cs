using Cavra.Actors.Silo.Hosting;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Hosting;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>Formats startup errors for the console. Extends <see cref="StartupErrorFormatter"/> with the failures of the in-process worker.</summary>
internal static class ApiStartupErrorFormatter
{
    /// <summary>Returns a user-facing message for the error, or null for an unexpected error whose stack trace should be shown.</summary>
    public static string? FormatKnownError(Exception exception, ServerSettings? settings) =>
        exception switch
        {
            WorkerStartupException => exception.Message,
            OrchestratorClientException refusal =>
                $"the cluster rejected worker {settings?.ServerName} ({refusal.Code}): "
                    + $"{refusal.Message} Set CAVRA_HOST to a unique name on each server that has the worker role.",
            _ => StartupErrorFormatter.FormatError(exception, settings),
        };
}
