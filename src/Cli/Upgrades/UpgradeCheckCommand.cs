using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy.Rules;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>
/// Implements <c>cavra upgrade check</c>. The server's previews and stored runs show what its release decides, and the CLI's own planner
/// shows what this release decides.
/// </summary>
internal sealed class UpgradeCheckCommand(CliContext context, ApiCommandContext call)
{
    private const int MaxItems = 2000;
    private const int MaxFindingsPerItem = 20;

    private readonly UpgradeApiReader _api = new(call);
    private readonly JsonArray _findings = [];

    internal static Command Create(CliContext context)
    {
        var check = new Command("check", "List the runbooks, waiting runs and policy proposals that need attention with this release");
        return new Command("upgrade", "Prepare for an upgrade")
        {
            ManagedCliLauncher.IsManagedProcess
                ? check.WithApiHandler(context, "admin", call => new UpgradeCheckCommand(context, call).CheckAsync())
                : check.WithApiOptions(context).DelegateToManagedCli(),
        };
    }

    private async Task<int> CheckAsync()
    {
        var active = await _api.GetAsync("policy");
        if (LoadPolicy(active) is { } policy)
        {
            await CheckRunbooksAndRunsAsync(policy);
            await CheckProposalsAsync(active.GetText("revision"), policy.Revision);
        }

        var report = new JsonObject { ["findings"] = _findings }.ToJsonElement();
        return call.Printer.PrintResponse(report, () => call.Printer.PrintTable(
            report.GetItems("findings"), "nothing needs attention", new JsonTableColumn("KIND", "kind"), new JsonTableColumn("ID", "subject"),
            new JsonTableColumn("DETAIL", "detail") { IsWrapped = true }));
    }

    /// <summary>Returns the policy that is active after the upgrade, or null if this release cannot read it.</summary>
    private PolicyData? LoadPolicy(JsonElement active)
    {
        if (active.GetText("kept") == "shipped") return PolicyData.Default;
        var policy = PolicyData.LoadAllowingWarnings(active.GetText("data"), out var problems, "the policy");
        foreach (var problem in problems.Take(MaxFindingsPerItem))
            Add("policy", "active", new("invalid", $"Line {problem.Line}: {problem.Message} Correct the policy, and run this command again."));
        return policy;
    }

    private async Task CheckRunbooksAndRunsAsync(PolicyData policy)
    {
        var cluster = await _api.GetAsync("cluster");
        var serverFormat = cluster.GetInt64OrNull("newest") ?? 0;
        var isUpgraded = serverFormat >= FormatLevel.Newest;
        var planner = await UpgradePlanner.LoadAsync(_api, policy, serverFormat, context.Time.GetUtcNow());
        if (planner.SkipsRequirements && !isUpgraded)
            Add("policy", "active", UpgradeFinding.CreateUnchecked("its requirements read change records, so only stricter rules are reported."));
        var playbooks = new PlaybookChecker(context.CurrentDirectory);
        var schedules = (await _api.ListAsync("schedules", MaxItems)).ToLookup(s => s.GetText("runbook_id"), StringComparer.Ordinal);
        var runbooks = (await _api.ListAsync("runbooks", MaxItems)).Where(r => r.GetByPath("retired").ValueKind != JsonValueKind.Object);
        await CheckEachAsync("runbook", [.. runbooks.Select(runbook => runbook.GetText("runbook_id"))],
            new RunbookUpgradeChecker(_api, planner, playbooks, schedules, isUpgraded).CheckAsync);
        var runs = new List<JsonElement>();
        foreach (var state in new[] { "queued", "assigning_worker", "waiting_for_approval", "paused" })
            runs.AddRange(await _api.ListAsync("executions", MaxItems, $"&steps=false&state={state}"));
        await CheckEachAsync("run", [.. runs.Select(run => run.GetText("session_id")).Distinct(StringComparer.Ordinal)],
            new RunUpgradeChecker(_api, planner, playbooks, cluster.GetInt64OrNull("format") ?? 0).CheckAsync);
    }

    private async Task CheckEachAsync(string kind, List<string> ids, Func<string, Task<List<UpgradeFinding>>> check)
    {
        foreach (var id in ids.Take(MaxItems))
        {
            try
            {
                var findings = await check(id);
                foreach (var finding in findings.Take(MaxFindingsPerItem)) Add(kind, id, finding);
                if (findings.Count > MaxFindingsPerItem)
                    Add(kind, id, new("more", $"{findings.Count - MaxFindingsPerItem} more findings are not listed."));
            }
            catch (CliFailureException error) when (error.Problem.GetInt64OrNull("status") is 404 or 409 or 422)
            {
                Add(kind, id, UpgradeFinding.CreateUnchecked(error.Problem.GetText("detail")));
            }
        }

        if (ids.Count > MaxItems) Add(kind, "*", UpgradeFinding.CreateUnchecked($"everything after the first {MaxItems}."));
    }

    private async Task CheckProposalsAsync(string activeRevision, string nextRevision)
    {
        foreach (var proposal in await _api.ListAsync("policy/proposals", MaxItems))
        {
            var replaces = proposal.GetText("replaces");
            if (proposal.GetText("state") != "open" || replaces == nextRevision) continue;
            Add("policy_proposal", proposal.GetText("proposal_id"), replaces == activeRevision
                ? new("open", "The upgrade changes the default policy that this proposal replaces. Accept or decline it first.")
                : new("stale", "The active policy has changed since this proposal was made. Propose the change again."));
        }
    }

    private void Add(string kind, string subject, UpgradeFinding finding) =>
        _findings.Add((JsonNode)new JsonObject { ["kind"] = kind, ["subject"] = subject, ["code"] = finding.Code, ["detail"] = finding.Detail });
}
