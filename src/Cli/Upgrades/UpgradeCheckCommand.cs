using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Wire;
using ExecutionsGetOptions = Cavra.Actors.Client.Models.ExecutionsGetOptions;
using PolicyInForce = Cavra.Actors.Client.Models.PolicyInForce;
using PolicyKeepingValues = Cavra.Actors.Client.Models.PolicyKeepingValues;
using ProposalStateValues = Cavra.Actors.Client.Models.ProposalStateValues;
using SessionView = Cavra.Actors.Client.Models.SessionView;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>
/// Implements <c>cavra upgrade check</c>. The server's previews and stored runs show what its release decides, and the CLI's own planner
/// shows what this release decides. It uses only routes that the previous release has and that change nothing.
/// </summary>
internal sealed class UpgradeCheckCommand(CliContext context, ApiCommandContext call)
{
    private const int MaxItems = 2000;
    private const int MaxFindingsPerItem = 20;
    private const int PageSize = 200;

    private readonly List<UpgradeReportRow> _findings = [];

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
        call.Api.VersionCheck.Disable();
        var active = await call.Client.Policy.GetAsync(call.CancellationToken);
        if (LoadPolicy(active) is { } policy)
        {
            await CheckRunbooksAndRunsAsync(active, policy);
            await CheckProposalsAsync(active.Revision, policy.Revision);
        }

        var report = ApiValue.Serialize(new UpgradeReport(_findings), UpgradeJsonContext.Default.UpgradeReport);
        return call.Printer.PrintResponse(report, () => call.Printer.PrintTable(
            _findings, "nothing needs attention", new("KIND", row => row.Kind), new("ID", row => row.Subject),
            new("DETAIL", row => row.Detail) { IsWrapped = true }));
    }

    /// <summary>Returns the policy that is active after the upgrade, or null if this release cannot read it.</summary>
    private PolicyData? LoadPolicy(PolicyInForce active)
    {
        if (active.Kept == PolicyKeepingValues.Shipped) return PolicyData.Default;
        var policy = ActivePolicyReader.Load(active, out var problems);
        foreach (var problem in problems.Take(MaxFindingsPerItem))
            Add("policy", "active", new("invalid", $"Line {problem.Line}: {problem.Message} Correct the policy, and run this command again."));
        return policy;
    }

    private async Task CheckRunbooksAndRunsAsync(PolicyInForce active, PolicyData policy)
    {
        var isUpgraded = (await call.Client.Cluster.GetAsync(call.CancellationToken)).Newest >= FormatLevel.Newest;
        var planner = await UpgradePlanner.LoadAsync(call.Client, policy, context.Time.GetUtcNow(), call.CancellationToken);
        if (planner.SkipsRequirements && !isUpgraded)
            Add("policy", "active", UpgradeFinding.CreateUnchecked("its requirements read change records, so only stricter rules are reported."));
        var copies = new FolderCopyFinder(context.CurrentDirectory);
        var playbooks = new PlaybookChecker(copies);
        var scripts = new FolderScriptChecker(call.Client, copies, policy);
        var schedules = (await ReadAsync(call.Client.Schedules.ListAsync(call.CancellationToken)))
            .ToLookup(schedule => schedule.RunbookId, StringComparer.Ordinal);
        var runbooks = await ReadAsync(call.Client.Runbooks.ListAsync(call.CancellationToken).Where(runbook => !runbook.Retired.Exists));
        await CheckEachAsync("runbook", runbooks.ConvertAll(runbook => runbook.RunbookId),
            new RunbookUpgradeChecker(call.Client, planner, playbooks, scripts, schedules, isUpgraded).CheckAsync);
        _findings.AddRange(await new RootLoginChecker(call.Client, planner, active).CheckAsync(schedules.SelectMany(s => s), call.CancellationToken));
        if (!isUpgraded) _findings.AddRange(await new OAuthClientChecker(call.Client).CheckAsync(call.CancellationToken));
        var runs = new List<SessionView>();
        foreach (var state in new[] { "queued", "assigning_worker", "waiting_for_approval", "paused" })
        {
            var options = new ExecutionsGetOptions { Limit = PageSize, Steps = false, State = state };
            runs.AddRange(await ReadAsync(call.Client.Executions.ListAsync(options, call.CancellationToken)));
        }

        await CheckEachAsync("run", runs.Select(run => run.SessionId).Distinct().ToList(),
            new RunUpgradeChecker(call.Client, planner, playbooks, scripts).CheckAsync);
    }

    private async Task CheckEachAsync<TId>(string kind, List<TId> ids, Func<TId, CancellationToken, Task<List<UpgradeFinding>>> check)
    {
        foreach (var item in ids.Take(MaxItems))
        {
            var id = FormattableString.Invariant($"{item}");
            try
            {
                var findings = await check(item, call.CancellationToken);
                foreach (var finding in findings.Take(MaxFindingsPerItem)) Add(kind, id, finding);
                if (findings.Count > MaxFindingsPerItem)
                    Add(kind, id, new("more", $"{findings.Count - MaxFindingsPerItem} more findings are not listed."));
            }
            catch (CliFailureException error) when (error.Details.Status is 404 or 409 or 422 || error.Code == ApiError.AccessDenied)
            {
                Add(kind, id, UpgradeFinding.CreateUnchecked(error.Details.Detail));
            }
        }

        if (ids.Count > MaxItems) Add(kind, "*", UpgradeFinding.CreateUnchecked($"everything after the first {MaxItems}."));
    }

    private async Task CheckProposalsAsync(string activeRevision, string nextRevision)
    {
        foreach (var proposal in await ReadAsync(call.Client.Policy.Proposals.ListAsync(call.CancellationToken)))
        {
            if (proposal.State != ProposalStateValues.Open || proposal.Replaces == nextRevision) continue;
            Add("policy_proposal", proposal.ProposalId, proposal.Replaces == activeRevision
                ? new("open", "The upgrade changes the default policy that this proposal replaces. Accept or decline it first.")
                : new("stale", "The active policy has changed since this proposal was made. Propose the change again."));
        }
    }

    private void Add(string kind, string subject, UpgradeFinding finding) => _findings.Add(new(kind, subject, finding.Code, finding.Detail));

    /// <summary>Reads one item more than is checked, which shows whether the list has more.</summary>
    private ValueTask<List<T>> ReadAsync<T>(IAsyncEnumerable<T> items) => items.Take(MaxItems + 1).ToListAsync(call.CancellationToken);
}
