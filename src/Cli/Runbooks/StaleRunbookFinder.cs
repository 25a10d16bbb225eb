using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>
/// Implements <c>cavra runbook list --stale</c>, which finds runbooks that have not succeeded recently or that reference missing resources.
/// Each runbook needs separate API requests, so a large catalog is slow.
/// </summary>
internal sealed class StaleRunbookFinder(ApiCommandContext call)
{
    private static readonly TimeSpan StaleAfter = TimeSpan.FromDays(90);
    private static readonly string[] Phases = ["prechecks", "steps", "postchecks"];

    private readonly Dictionary<(string Environment, string Selector), bool> _selectorMatchCache = [];
    private HashSet<string>? _credentials;

    internal async Task<int> PrintStaleRunbooksAsync()
    {
        _credentials = await GetCredentialIdsAsync();
        var stale = new List<(StaleRunbook Runbook, DateTimeOffset? LastSuccess)>();
        foreach (var id in (await call.Client.Runbooks.GetAllAsync(call.CancellationToken)).Items.Select(r => r.RunbookId))
        {
            var latestPage = await call.Client.Executions.GetAsync(
                new() { Limit = 1, Steps = false, State = SessionStateValues.Completed, RunbookId = id }, call.CancellationToken);
            var run = latestPage.Items is [var latest, ..] ? latest : SessionView.Empty;
            var missing = await FindMissingReferencesAsync(await call.Client.Runbooks[id].GetAsync(call.CancellationToken));
            var isRecent = run.CreatedAt >= call.Context.Time.GetUtcNow() - StaleAfter;
            if (isRecent && missing.Count == 0) continue;
            stale.Add((new(id, run.Exists ? run.CreatedAt.ToText() : null, run.Environment, run.RequestedBy, missing), run.CreatedAt));
        }

        var list = new StaleRunbookList(stale.ConvertAll(row => row.Runbook));
        return call.Printer.PrintResponse(ApiValue.Serialize(list, RunbookJsonContext.Default.StaleRunbookList), () => call.Printer.PrintTable(
            stale,
            $"no stale runbooks: all succeeded in the last {StaleAfter.Days} days and have no missing references",
            new("RUNBOOK", row => row.Runbook.RunbookId),
            new("LAST SUCCESS", row => row.LastSuccess is null ? "never" : row.LastSuccess.ToLocalTimeText()),
            new("ENVIRONMENT", row => row.Runbook.Environment),
            new("BY", row => row.Runbook.RequestedBy),
            new("MISSING", row => row.Runbook.Gone.ToText())));
    }

    /// <summary>Returns the IDs of all credentials, or null if the user is not allowed to list them.</summary>
    private async Task<HashSet<string>?> GetCredentialIdsAsync()
    {
        try
        {
            var credentials = await call.Client.Credentials.GetAllAsync(call.CancellationToken);
            return [.. credentials.Items.Select(c => c.CredentialId)];
        }
        catch (CliFailureException e) when (e.Code == ApiError.Forbidden)
        {
            call.Printer.PrintStatus("credentials were not checked, because that requires the operator, admin or auditor role");
            return null;
        }
    }

    private async Task<List<string>> FindMissingReferencesAsync(RunbookVersion stored)
    {
        var missing = stored.Uses.Where(u => u.NewestVersion is null).Select(u => u.RunbookId).ToList();
        // The definition has the format of a runbook file. Its loader is not part of the native CLI.
        var steps = Phases.SelectMany(phase => stored.Runbook[phase].Items).ToList();
        if (_credentials is { } credentialIds)
            missing.AddRange(steps.SelectMany(s => s["credentials"].Items).Select(c => c["id"].Text).Where(c => !credentialIds.Contains(c)));
        var environments = stored.Runbook["environments"].Items.Select(e => e.Text).ToList();
        foreach (var selector in steps.Select(s => s["hosts"].Text).Where(h => h.Length > 0).Distinct())
            if (!selector.Contains("{{", StringComparison.Ordinal) && !await MatchesAnyHostAsync(selector, environments))
                missing.Add($"hosts {selector}");
        return [.. missing.Distinct(StringComparer.Ordinal)];
    }

    private async Task<bool> MatchesAnyHostAsync(string selector, List<string> environments)
    {
        foreach (var environment in environments)
        {
            if (!_selectorMatchCache.TryGetValue((environment, selector), out var hasMatch))
            {
                var selection = await call.Client.HostSelection.GetAsync(
                    new() { Environment = environment, Selector = selector }, call.CancellationToken);
                hasMatch = selection.Hosts.Count > 0;
                _selectorMatchCache[(environment, selector)] = hasMatch;
            }

            if (hasMatch) return true;
        }

        return environments.Count == 0;
    }
}
