using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>
/// Implements <c>cavra runbook list --stale</c>, which finds runbooks that have not succeeded recently or that reference missing resources.
/// Each runbook needs separate API requests, so a large catalog is slow.
/// </summary>
internal sealed class StaleRunbooks(ApiCall call)
{
    private static readonly TimeSpan Long = TimeSpan.FromDays(90);
    private static readonly string[] Phases = ["prechecks", "steps", "postchecks"];

    private readonly Dictionary<string, bool> _hosts = new(StringComparer.Ordinal);
    private HashSet<string>? _credentials;

    internal async Task<int> List()
    {
        _credentials = await Credentials();
        var stale = new JsonArray();
        foreach (var id in (await WholeList.Read(call, "/api/v1/runbooks?limit=200")).Items("items").Select(r => r.Text("runbook_id")))
        {
            var last = await call.Api.GetAsync(
                $"/api/v1/executions?limit=1&steps=false&state=completed&runbook_id={Uri.EscapeDataString(id)}", call.Stop);
            var run = last.Items("items").FirstOrDefault();
            var gone = await Gone(await call.Api.GetAsync($"/api/v1/runbooks/{Uri.EscapeDataString(id)}", call.Stop));
            var isOld = run.ValueKind != JsonValueKind.Object || run.At("created_at").GetDateTimeOffset() < call.Context.Time.GetUtcNow() - Long;
            if (!isOld && gone.Count == 0) continue;
            stale.Add((JsonNode)new JsonObject
            {
                ["runbook_id"] = id,
                ["last_worked"] = run.ValueKind == JsonValueKind.Object ? run.Text("created_at") : null,
                ["environment"] = run.Text("environment"),
                ["requested_by"] = run.Text("requested_by"),
                ["gone"] = new JsonArray([.. gone.Select(name => JsonValue.Create(name))]),
            });
        }

        return call.Printer.Page(
            new JsonObject { ["items"] = stale }.Element(),
            $"no stale runbooks: all succeeded in the last {Long.Days} days and have no missing references",
            new Column("RUNBOOK", "runbook_id"),
            new Column("LAST SUCCESS", r => r.Text("last_worked").Length > 0 ? r.Time("last_worked") : "never"),
            new Column("ENVIRONMENT", "environment"),
            new Column("BY", "requested_by"),
            new Column("MISSING", "gone"));
    }

    /// <summary>Returns the IDs of all credentials, or null if the user is not allowed to list them.</summary>
    private async Task<HashSet<string>?> Credentials()
    {
        try
        {
            var all = await WholeList.Read(call, "/api/v1/credentials?limit=200");
            return [.. all.Items("items").Select(c => c.Text("credential_id"))];
        }
        catch (CliFailureException e) when (e.Code == ApiError.Forbidden)
        {
            call.Printer.Remark("credentials were not checked, because that requires the operator, admin or auditor role");
            return null;
        }
    }

    private async Task<List<string>> Gone(JsonElement answer)
    {
        var gone = answer.Items("uses").Where(u => u.At("newest_version").ValueKind == JsonValueKind.Null).Select(u => u.Text("runbook_id")).ToList();
        var steps = Phases.SelectMany(phase => answer.Items("runbook." + phase)).ToList();
        if (_credentials is { } known)
            gone.AddRange(steps.SelectMany(s => s.Items("credentials")).Select(c => c.Text("id")).Where(c => !known.Contains(c)));
        var environments = answer.Items("runbook.environments").Select(JsonRead.Shown).ToList();
        foreach (var selector in steps.Select(s => s.Text("hosts")).Where(h => h.Length > 0).Distinct())
            if (!selector.Contains("{{", StringComparison.Ordinal) && !await Fits(selector, environments)) gone.Add($"hosts {selector}");
        return [.. gone.Distinct(StringComparer.Ordinal)];
    }

    private async Task<bool> Fits(string selector, List<string> environments)
    {
        foreach (var environment in environments)
        {
            var key = $"environment={environment}&selector={Uri.EscapeDataString(selector)}";
            if (!_hosts.TryGetValue(key, out var fits))
                _hosts[key] = fits = (await call.Api.GetAsync("/api/v1/host-selection?" + key, call.Stop)).Items("hosts").Any();
            if (fits) return true;
        }

        return environments.Count == 0;
    }
}
