using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors.Ansible;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>Implements <c>cavra upgrade check</c>. It uses only routes that the previous release has, so it works before an upgrade.</summary>
internal sealed class UpgradeCheckCommand(ApiCommandContext call)
{
    private readonly JsonArray _findings = [];

    internal static Command Create(CliContext context)
    {
        var check = new Command("check", "List the runbooks, waiting runs and policy proposals that need attention with this release");
        return new Command("upgrade", "Prepare for an upgrade")
        {
            ManagedCliLauncher.IsManagedProcess
                ? check.WithApiHandler(context, "admin", call => new UpgradeCheckCommand(call).CheckAsync())
                : check.WithApiOptions(context).DelegateToManagedCli(),
        };
    }

    private async Task<int> CheckAsync()
    {
        foreach (var summary in await ListAsync("runbooks?limit=200"))
            CheckRunbook(await GetAsync($"runbooks/{Uri.EscapeDataString(summary.GetText("runbook_id"))}"));
        foreach (var state in new[] { "waiting_for_approval", "paused", "queued" })
        {
            foreach (var run in await ListAsync($"executions?limit=200&steps=false&state={state}"))
                Add("run", run.GetText("session_id"), "checked_again", $"{run.GetText("runbook_id")} is {state.Replace('_', ' ')}. Its steps are "
                    + "checked against the current policy, and a preview that the new release words differently needs a new approval.");
        }

        var revision = (await GetAsync("policy")).GetText("revision");
        foreach (var proposal in (await ListAsync("policy/proposals?limit=200")).Where(proposal => proposal.GetText("state") == "open"))
        {
            var isStale = proposal.GetText("replaces") != revision;
            Add("policy_proposal", proposal.GetText("proposal_id"), isStale ? "stale" : "open", isStale
                ? "The active policy has changed since this proposal was made. Propose the change again."
                : "Accept or decline it before an upgrade, which may change the default policy.");
        }

        var report = new JsonObject { ["findings"] = _findings }.ToJsonElement();
        return call.Printer.PrintResponse(report, () => call.Printer.PrintTable(
            report.GetItems("findings"), "nothing needs attention", new JsonTableColumn("KIND", "kind"), new JsonTableColumn("ID", "subject"),
            new JsonTableColumn("DETAIL", "detail") { IsWrapped = true }));
    }

    private void CheckRunbook(JsonElement stored)
    {
        var id = stored.GetText("runbook_id");
        var loaded = RunbookLoader.LoadStored(stored.GetByPath("runbook").GetRawText());
        foreach (var problem in loaded.Problems) Add("runbook", id, "invalid", $"{problem.Path}: {problem.Message}");
        foreach (var warning in stored.GetItems("warnings")) Add("runbook", id, "run_once", ApiJsonExtensions.ToDisplayString(warning));
        // An older server neither scans playbooks nor lets a client download them.
        if (stored.GetByPath("warnings").ValueKind == JsonValueKind.Array || loaded.Runbook is not { } runbook) return;
        foreach (var step in runbook.EnumerateAllSteps().Select(s => s.Step).Where(RunOnceScanner.MayRunInWaves))
            Add("runbook", id, "playbook_in_waves", $"step '{step.Name}' runs in waves. If its playbook has run_once tasks, or its hosts share facts "
                + "or results, set 'rollout: {at_once: 100%}'.");
    }

    private void Add(string kind, string subject, string code, string detail) =>
        _findings.Add((JsonNode)new JsonObject { ["kind"] = kind, ["subject"] = subject, ["code"] = code, ["detail"] = detail });

    private Task<JsonElement> GetAsync(string path) => call.Api.GetAsync("/api/v1/" + path, call.CancellationToken);

    private async Task<IEnumerable<JsonElement>> ListAsync(string path) =>
        (await PagedListReader.ReadAllPagesAsync(call, "/api/v1/" + path)).GetItems("items");
}
