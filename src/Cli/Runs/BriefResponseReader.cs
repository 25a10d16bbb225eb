using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>
/// Requests the brief form of runs and lists. A server of an earlier release returns the full form instead, so callers must handle both.
/// </summary>
internal static class BriefResponseReader
{
    internal static async Task<JsonElement> GetAsync(ApiCommandContext call, string path)
    {
        try
        {
            return await call.Api.GetAsync(AddBriefParameter(path), call.CancellationToken);
        }
        catch (CliFailureException e) when (e.Problem.GetByPath("errors.view").ValueKind == JsonValueKind.Array)
        {
            return await call.Api.GetAsync(path, call.CancellationToken);
        }
    }

    internal static Task<JsonElement> GetRunAsync(ApiCommandContext call, long id) => GetAsync(call, RunCommands.GetSessionPath(id));

    /// <summary>
    /// Returns the path for a POST request that responds with a run. JSON output keeps the full form. Earlier servers ignore the parameter.
    /// </summary>
    internal static string GetCommandPath(ApiCommandContext call, string path) => call.Printer.IsJson ? path : AddBriefParameter(path);

    /// <summary>Returns whether the response omits some of the run's steps or hosts.</summary>
    internal static bool IsExcerpt(JsonElement session) => session.GetByPath("summary.complete").ValueKind == JsonValueKind.False;

    private static string AddBriefParameter(string path) => path + (path.Contains('?', StringComparison.Ordinal) ? '&' : '?') + "view=brief";
}
