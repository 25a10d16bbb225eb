using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client.Models;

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

    internal async Task<RunbookSummaryPage> ReadMatchesAsync(ApiCommandContext call, bool isRetired)
    {
        var text = call.GetValue(Search) is { Length: > 0 } words ? words : null;
        var page = await call.Client.Runbooks.GetAllAsync(
            new() { Limit = 200, Retired = isRetired ? true : null, Text = text }, call.CancellationToken);
        return call.GetValue(Tags) is { Length: > 0 } tags
            ? page.WithItems(page.Items.Where(runbook => !tags.Except(runbook.Tags, StringComparer.OrdinalIgnoreCase).Any()))
            : page;
    }
}
