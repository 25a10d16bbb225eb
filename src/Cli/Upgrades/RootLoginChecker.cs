using Cavra.Actors.Client;
using Cavra.Actors.Hosts;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;
using PolicyInForce = Cavra.Actors.Client.Models.PolicyInForce;
using Schedule = Cavra.Actors.Client.Models.Schedule;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>Finds the hosts and schedules whose reads will need approval, because the team preset now protects root logins.</summary>
internal sealed class RootLoginChecker(CavraClient client, UpgradePlanner planner, PolicyInForce active)
{
    private const string Code = "root_login";
    private const string KeepAdvice = "To keep such reads unapproved, set `root_logins: ordinary` in the policy's settings.";

    internal async Task<List<UpgradeReportRow>> CheckAsync(IEnumerable<Schedule> schedules, CancellationToken cancellationToken)
    {
        if (!planner.Policy.Settings.ProtectsRootLogins) return [];
        if (ActivePolicyReader.LoadEffective(active) is not { Settings.ProtectsRootLogins: false } former) return [];
        var rows = planner.Inventory.Get<InventoryHost>().Values
            .Where(host => host is { User: "root", Environment: not TargetEnvironment.Dev })
            .OrderBy(host => host.Name, StringComparer.Ordinal)
            .Select(host => new UpgradeReportRow("host", host.Name, Code, "Its login user is root, so reads will need approval, as with sudo. "
                + $"Log in as another user with `cavra host edit {host.Name} --user NAME`. {KeepAdvice}"))
            .ToList();
        if (rows.Count == 0) return rows;
        foreach (var schedule in schedules)
        {
            if (await CheckScheduleAsync(schedule, former, cancellationToken) is { } finding)
                rows.Add(new("schedule", schedule.Name, finding.Code, finding.Detail));
        }

        return rows;
    }

    private static bool NeedsApproval(SessionPlan plan, PlannedStep step) =>
        step.Decision.Verdict == Verdict.RequireApproval && plan.Gates.Any(gate => !gate.Automatic && gate.StepNumbers.Contains(step.Number));

    private async Task<UpgradeFinding?> CheckScheduleAsync(Schedule schedule, PolicyData former, CancellationToken cancellationToken)
    {
        string stored;
        try
        {
            stored = (await client.Runbooks[schedule.RunbookId].GetAsync(cancellationToken)).Runbook.ToJsonString();
        }
        catch (CliFailureException error) when (error.Details.Status is 403 or 404)
        {
            return UpgradeFinding.CreateUnchecked(error.Details.Detail);
        }

        // The runbook's own check reports one that is invalid or refused.
        if (RunbookLoader.LoadStored(stored).Runbook is not { } runbook) return null;
        var inputs = PlannerInputConverter.ReadInputs(schedule.Inputs);
        var request = planner.CreateRequest(runbook, schedule.EnvironmentProfile, inputs) with { IsScheduled = true };
        if (PlanCompiler.Compile(request with { Policy = former }).Plan is not { } before || PlanCompiler.Compile(request).Plan is not { } after)
            return null;
        var (_, step) = before.Steps.Zip(after.Steps).FirstOrDefault(s => !NeedsApproval(before, s.First) && NeedsApproval(after, s.Second));
        if (step is null) return null;
        return new(Code, $"{PlanComparer.FormatStep(step)} reads through a root login, so each run will wait for approval. "
            + $"Change the host's login user, or request a standing approval if the policy offers them. {KeepAdvice}");
    }
}
