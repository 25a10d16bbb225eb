using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Requests the brief form of runs and lists.</summary>
internal static class BriefResponseReader
{
    internal const string View = "brief";

    /// <param name="atEvent">The event at whose time to read the run, or null for its current state.</param>
    internal static Task<SessionView> GetRunAsync(ApiCommandContext call, long id, long? atEvent = null) =>
        call.Client.Executions[id].GetAsync(new() { At = atEvent, View = View }, call.CancellationToken);

    /// <summary>Returns the view for a POST request that responds with a run. JSON output keeps the full form.</summary>
    internal static string? GetCommandView(ApiCommandContext call) => call.Printer.IsJson ? null : View;

    /// <summary>Returns whether the response omits some of the run's steps or hosts.</summary>
    internal static bool IsExcerpt(SessionView session) => session.Summary is { Exists: true, Complete: false };
}
