using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runs;

/// <summary>
/// Requests the brief form of runs and lists. A server of an earlier release returns the full form instead, so callers must handle both.
/// </summary>
internal static class BriefResponseReader
{
    private const string BriefView = "brief";

    /// <summary>Sends a request for the brief form, and repeats it without a view if the server rejects the parameter.</summary>
    internal static async Task<T> GetAsync<T>(Func<string?, Task<T>> getWithView)
    {
        try
        {
            return await getWithView(BriefView);
        }
        catch (CliFailureException e) when (e.Details.Errors.ContainsKey("view"))
        {
            return await getWithView(null);
        }
    }

    /// <param name="atEvent">The event at whose time to read the run, or null for its current state.</param>
    internal static Task<SessionView> GetRunAsync(ApiCommandContext call, long id, long? atEvent = null) =>
        GetAsync(view => call.Client.Executions[id].GetAsync(new() { At = atEvent, View = view }, call.CancellationToken));

    /// <summary>
    /// Returns the view for a POST request that responds with a run. JSON output keeps the full form. Earlier servers ignore the parameter.
    /// </summary>
    internal static string? GetCommandView(ApiCommandContext call) => call.Printer.IsJson ? null : BriefView;

    /// <summary>Returns whether the response omits some of the run's steps or hosts.</summary>
    internal static bool IsExcerpt(SessionView session) => session.Summary is { Exists: true, Complete: false };
}
