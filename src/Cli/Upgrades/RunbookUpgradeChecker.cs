using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>Finds what this release does differently with a stored runbook.</summary>
/// <param name="isUpgraded">Whether the server already runs this release, so that only past runs show the earlier decisions.</param>
internal sealed class RunbookUpgradeChecker(
    UpgradeApiReader api, UpgradePlanner planner, PlaybookChecker playbooks, ILookup<string, JsonElement> schedules, bool isUpgraded)
{
    internal async Task<List<UpgradeFinding>> CheckAsync(string id)
    {
        var stored = await api.GetAsync("runbooks/" + Uri.EscapeDataString(id));
        var loaded = RunbookLoader.LoadStored(stored.GetByPath("runbook").GetRawText());
        if (loaded.Runbook is not { } runbook)
            return [.. loaded.Problems.Select(p => new UpgradeFinding("invalid", $"{p.Path}: {p.Message} Correct the runbook and save it again."))];
        var lastRun = (await api.GetAsync($"executions?limit=1&state=completed&runbook_id={Uri.EscapeDataString(id)}"))
            .GetItems("items").FirstOrDefault();
        var found = new List<(UpgradeFinding Finding, string Profile)>();
        foreach (var profile in Enum.GetValues<EnvironmentProfile>())
        {
            var environment = EnvironmentProfileCatalog.GetRules(profile).Environment;
            if (!runbook.Environments.Contains(environment)) continue;
            var host = planner.Hosts.Values.FirstOrDefault(candidate => candidate.Environment == environment)?.Name;
            var inputs = SampleInputBuilder.Build(runbook, UpgradeApiReader.ReadInputs(lastRun), host);
            found.AddRange((await CheckProfileAsync(runbook, stored, profile, inputs)).Distinct().Select(finding => (finding, profile.ToWireName())));
        }

        return
        [
            .. found.GroupBy(f => f.Finding, f => f.Profile).Select(g => g.Key with { Detail = $"[{string.Join(", ", g)}] {g.Key.Detail}" }),
            .. isUpgraded ? CompareWithLastRun(runbook, stored, lastRun) : schedules[id].SelectMany(schedule => CheckSchedule(runbook, schedule)),
        ];
    }

    private async Task<List<UpgradeFinding>> CheckProfileAsync(
        Runbook runbook, JsonElement stored, EnvironmentProfile profile, ImmutableSortedDictionary<string, string> inputs)
    {
        JsonElement preview;
        try
        {
            preview = await api.PreviewAsync(runbook.RunbookId, profile, inputs);
        }
        catch (CliFailureException error) when (error.Code == ApiError.InputsInvalid)
        {
            return isUpgraded ? [] : [UpgradeFinding.CreateUnchecked(
                "it needs inputs that could not be guessed. Run this command again after the upgrade, or preview the runbook then.")];
        }

        if (PlanComparer.LacksTargets(preview)) return [];
        var compiled = planner.PlanPreview(planner.CreateRequest(runbook, preview, inputs));
        return
        [
            .. PlanComparer.CompareWithPreview(preview, compiled, isOnlyStricter: isUpgraded || planner.SkipsRequirements),
            .. (compiled.Plan?.Steps ?? [])
                .Where(step => step.Omitted is null && !step.Name.StartsWith(PlannedPreview.StepNamePrefix, StringComparison.Ordinal))
                .SelectMany(step => playbooks.Check(step, stored)),
        ];
    }

    private IEnumerable<UpgradeFinding> CompareWithLastRun(Runbook runbook, JsonElement stored, JsonElement run)
    {
        if (run.GetText("runbook_digest") != stored.GetText("digest")
            || planner.PlanRun(runbook, run, UpgradeApiReader.ReadInputs(run)).Plan is not { } plan)
            return [];
        return PlanComparer.FindStricterStep(run, PlanComparer.PairSteps(run, plan), plan) is { } finding
            ? [finding with { Detail = $"Unlike in run {run.GetText("session_id")}: {finding.Detail} {PlanComparer.Advice}" }]
            : [];
    }

    private IEnumerable<UpgradeFinding> CheckSchedule(Runbook runbook, JsonElement schedule)
    {
        var request = planner.CreateRequest(runbook, schedule, UpgradeApiReader.ReadInputs(schedule));
        if (PlanCompiler.Compile(request).Plan is not { } manual
            || PlanCompiler.Compile(request with { IsScheduled = true }).Plan is not { } scheduled)
            return [];
        return manual.Steps.Zip(scheduled.Steps)
            .Where(s => s.First is { OnFailure: OnFailure.Pause, Omitted: null } && s.Second.OnFailure == OnFailure.Fail)
            .Take(1).Select(s => new UpgradeFinding("scheduled_failure", $"{PlanComparer.FormatStep(s.First)} will end a run of the schedule "
                + $"{schedule.GetText("name")} if it fails, instead of pausing it. To keep pausing, set 'on_failure: pause' on the checks."));
    }
}
