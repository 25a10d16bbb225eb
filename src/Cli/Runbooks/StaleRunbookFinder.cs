using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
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

    private readonly Dictionary<string, bool> _selectorMatchCache = new(StringComparer.Ordinal);
    private HashSet<string>? _credentials;

    internal async Task<int> PrintStaleRunbooksAsync()
    {
        _credentials = await GetCredentialIdsAsync();
        var stale = new JsonArray();
        foreach (var id in (await PagedListReader.ReadAllPagesAsync(call, "/api/v1/runbooks?limit=200")).GetItems("items")
            .Select(r => r.GetText("runbook_id")))
        {
            var latestPage = await call.Api.GetAsync(
                $"/api/v1/executions?limit=1&steps=false&state=completed&runbook_id={Uri.EscapeDataString(id)}", call.CancellationToken);
            var lastSuccess = latestPage.GetItems("items").FirstOrDefault();
            var missing = await FindMissingReferencesAsync(
                await call.Api.GetAsync($"/api/v1/runbooks/{Uri.EscapeDataString(id)}", call.CancellationToken));
            var isOld = lastSuccess.ValueKind != JsonValueKind.Object
                || lastSuccess.GetByPath("created_at").GetDateTimeOffset() < call.Context.Time.GetUtcNow() - StaleAfter;
            if (!isOld && missing.Count == 0) continue;
            stale.Add((JsonNode)new JsonObject
            {
                ["runbook_id"] = id,
                ["last_worked"] = lastSuccess.ValueKind == JsonValueKind.Object ? lastSuccess.GetText("created_at") : null,
                ["environment"] = lastSuccess.GetText("environment"),
                ["requested_by"] = lastSuccess.GetText("requested_by"),
                ["gone"] = new JsonArray([.. missing.Select(name => JsonValue.Create(name))]),
            });
        }

        return call.Printer.PrintPage(
            new JsonObject { ["items"] = stale }.ToJsonElement(),
            $"no stale runbooks: all succeeded in the last {StaleAfter.Days} days and have no missing references",
            new JsonTableColumn("RUNBOOK", "runbook_id"),
            new JsonTableColumn("LAST SUCCESS", r => r.GetText("last_worked").Length > 0 ? r.GetLocalTimeText("last_worked") : "never"),
            new JsonTableColumn("ENVIRONMENT", "environment"),
            new JsonTableColumn("BY", "requested_by"),
            new JsonTableColumn("MISSING", "gone"));
    }

    /// <summary>Returns the IDs of all credentials, or null if the user is not allowed to list them.</summary>
    private async Task<HashSet<string>?> GetCredentialIdsAsync()
    {
        try
        {
            var credentials = await PagedListReader.ReadAllPagesAsync(call, "/api/v1/credentials?limit=200");
            return [.. credentials.GetItems("items").Select(c => c.GetText("credential_id"))];
        }
        catch (CliFailureException e) when (e.Code == ApiError.Forbidden)
        {
            call.Printer.PrintStatus("credentials were not checked, because that requires the operator, admin or auditor role");
            return null;
        }
    }

    private async Task<List<string>> FindMissingReferencesAsync(JsonElement runbook)
    {
        var missing = runbook.GetItems("uses").Where(u => u.GetByPath("newest_version").ValueKind == JsonValueKind.Null)
            .Select(u => u.GetText("runbook_id")).ToList();
        var steps = Phases.SelectMany(phase => runbook.GetItems("runbook." + phase)).ToList();
        if (_credentials is { } credentialIds)
            missing.AddRange(steps.SelectMany(s => s.GetItems("credentials")).Select(c => c.GetText("id")).Where(c => !credentialIds.Contains(c)));
        var environments = runbook.GetItems("runbook.environments").Select(ApiJsonExtensions.ToDisplayString).ToList();
        foreach (var selector in steps.Select(s => s.GetText("hosts")).Where(h => h.Length > 0).Distinct())
            if (!selector.Contains("{{", StringComparison.Ordinal) && !await MatchesAnyHostAsync(selector, environments))
                missing.Add($"hosts {selector}");
        return [.. missing.Distinct(StringComparer.Ordinal)];
    }

    private async Task<bool> MatchesAnyHostAsync(string selector, List<string> environments)
    {
        foreach (var environment in environments)
        {
            var key = $"environment={environment}&selector={Uri.EscapeDataString(selector)}";
            if (!_selectorMatchCache.TryGetValue(key, out var hasMatch))
                _selectorMatchCache[key] = hasMatch = (await call.Api.GetAsync("/api/v1/host-selection?" + key, call.CancellationToken))
                    .GetItems("hosts").Any();
            if (hasMatch) return true;
        }

        return environments.Count == 0;
    }
}
