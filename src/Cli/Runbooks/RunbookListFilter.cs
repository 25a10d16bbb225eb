using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>The <c>--search</c> and <c>--tag</c> options of <c>cavra runbook list</c>.</summary>
internal sealed class RunbookListFilter
{
    internal Option<string?> Search { get; } = new("--search", "-S")
    {
        Description = "Search titles, IDs, owners, tags, descriptions, step names and host names for these words",
        HelpName = "TEXT",
    };

    internal Option<string[]> Tags { get; } = new("--tag") { Description = "List only runbooks with this tag (repeatable)", HelpName = "TAG" };

    internal bool IsActive(ApiCommandContext call) => call.GetValue(Search) is not null || call.GetValue(Tags) is { Length: > 0 };

    /// <param name="path">The API path of the list, with a query string.</param>
    internal async Task<JsonElement> ReadMatchesAsync(ApiCommandContext call, string path)
    {
        var page = await PagedListReader.ReadAllPagesAsync(
            call, call.GetValue(Search) is { Length: > 0 } text ? $"{path}&text={Uri.EscapeDataString(text)}" : path);
        if (call.GetValue(Tags) is not { Length: > 0 } tags) return page;
        var matches = page.GetItems("items").Where(runbook =>
            !tags.Except(runbook.GetItems("tags").Select(ApiJsonExtensions.ToDisplayString), StringComparer.OrdinalIgnoreCase).Any());
        var filtered = JsonObject.Create(page)!;
        filtered["items"] = new JsonArray([.. matches.Select(runbook => JsonObject.Create(runbook))]);
        return filtered.ToJsonElement();
    }
}
