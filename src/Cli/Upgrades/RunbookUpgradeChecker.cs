using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Hosts;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Shells;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using PreviewRequest = Cavra.Actors.Client.Models.PreviewRequest;
using PreviewSheet = Cavra.Actors.Client.Models.PreviewSheet;
using RunbookVersion = Cavra.Actors.Client.Models.RunbookVersion;
using Schedule = Cavra.Actors.Client.Models.Schedule;
using SessionView = Cavra.Actors.Client.Models.SessionView;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>Finds what this release does differently with a stored runbook.</summary>
/// <param name="isUpgraded">Whether the server already runs this release, so that only past runs show the earlier decisions.</param>
internal sealed class RunbookUpgradeChecker(
    CavraClient client, UpgradePlanner planner, PlaybookChecker playbooks, FolderScriptChecker scripts, ILookup<string, Schedule> schedules,
    bool isUpgraded)
{
    internal async Task<List<UpgradeFinding>> CheckAsync(string id, CancellationToken cancellationToken)
    {
        var stored = await client.Runbooks[id].GetAsync(cancellationToken);
        var loaded = RunbookLoader.LoadStored(stored.Runbook.ToJsonString());
        if (loaded.Runbook is not { } runbook)
            return [.. loaded.Problems.Select(p => new UpgradeFinding("invalid", $"{p.Path}: {p.Message} Correct the runbook and save it again."))];
        var runs = await client.Executions.GetAsync(new() { Limit = 1, State = "completed", RunbookId = id }, cancellationToken);
        var lastRun = runs.Items is [var last, ..] ? last : SessionView.Empty;
        var omitted = await OmittedInputChecker.CreateAsync(client, planner, runbook, stored, cancellationToken);
        var found = new List<(UpgradeFinding Finding, string Profile)>();
        foreach (var profile in Enum.GetValues<EnvironmentProfile>())
        {
            var environment = EnvironmentProfileCatalog.GetRules(profile).Environment;
            if (!runbook.Environments.Contains(environment)) continue;
            var host = planner.Inventory.Get<InventoryHost>().Values.FirstOrDefault(candidate => candidate.Environment == environment)?.Name;
            var inputs = SampleInputBuilder.Build(
                runbook, PlannerInputConverter.ReadInputs(lastRun.Inputs), host, omitted.NeededInputs.ConvertAll(input => input.Name));
            var findings = await CheckProfileAsync(runbook, stored, profile, inputs, cancellationToken);
            found.AddRange(findings.Distinct().Select(finding => (finding, profile.ToWireName())));
        }

        var sameRun = lastRun.RunbookDigest == stored.Digest ? lastRun : SessionView.Empty;
        return
        [
            .. omitted.Check(schedules[id], isUpgraded),
            .. CheckShells(runbook, stored),
            .. isUpgraded ? FolderScriptChecker.ToFindings(stored.ScriptWarnings) : await scripts.CheckAsync(runbook, sameRun, cancellationToken),
            .. await new InheritedRequirementFinder(client, planner.Policy).FindAsync(runbook, (int)stored.Version, cancellationToken),
            .. found.GroupBy(f => f.Finding, f => f.Profile).Select(g => g.Key with { Detail = $"[{string.Join(", ", g)}] {g.Key.Detail}" }),
            .. isUpgraded ? CompareWithLastRun(runbook, stored, lastRun) : schedules[id].SelectMany(schedule => CheckSchedule(runbook, schedule)),
        ];
    }

    private static IEnumerable<UpgradeFinding> CheckShells(Runbook runbook, RunbookVersion stored)
    {
        if (ShellComparison.ForNextVersion(OmittedInputChecker.ToDocument(stored), runbook) is not { HasChanges: true } shells) return [];
        return [new("default_shell", "This version runs as before, but its next edit changes the shell and ends its standing approvals. "
            + $"{shells.Summary}. To keep both, {shells.Fix}, after the upgrade.")];
    }

    private async Task<List<UpgradeFinding>> CheckProfileAsync(
        Runbook runbook, RunbookVersion stored, EnvironmentProfile profile, ImmutableSortedDictionary<string, string> inputs,
        CancellationToken cancellationToken)
    {
        PreviewSheet preview;
        try
        {
            preview = await client.Executions.Preview.PostAsync(new PreviewRequest
            {
                TicketId = UpgradePlanner.PreviewTicket,
                RunbookId = runbook.RunbookId,
                EnvironmentProfile = profile.ToWireName(),
                Inputs = inputs.Select(input => KeyValuePair.Create(input.Key, ApiValue.Parse(input.Value))),
            }, cancellationToken);
        }
        catch (CliFailureException error) when (error.Code == ApiError.InputsInvalid)
        {
            return isUpgraded ? [] : [UpgradeFinding.CreateUnchecked(
                "it needs inputs that could not be guessed. Run this command again after the upgrade, or preview the runbook then.")];
        }

        if (PlanComparer.LacksTargets(preview)) return [];
        var compiled = planner.PlanPreview(runbook, preview, inputs);
        return
        [
            .. PlanComparer.CompareWithPreview(preview, compiled, isOnlyStricter: isUpgraded || planner.SkipsRequirements),
            .. (compiled.Plan?.Steps ?? [])
                .Where(step => step.Omitted is null && !Sessions.StepLabeler.IsGenerated(step))
                .SelectMany(step => playbooks.Check(step, stored)),
        ];
    }

    private IEnumerable<UpgradeFinding> CompareWithLastRun(Runbook runbook, RunbookVersion stored, SessionView run)
    {
        if (run.RunbookDigest != stored.Digest
            || planner.PlanRun(runbook, run, PlannerInputConverter.ReadInputs(run.Inputs)).Plan is not { } plan)
            return [];
        var steps = PlanComparer.PairSteps(run, plan).ToList();
        var findings = steps.Select(s => PlanComparer.FindTypedVariables(s.Old.Command.Items.Count, s.Step)).OfType<UpgradeFinding>().Take(1);
        if (PlanComparer.FindStricterStep(run, steps, plan) is { } stricter)
            findings = findings.Prepend(stricter with { Detail = $"{stricter.Detail} {PlanComparer.Advice}" });
        return findings.Select(finding => finding with { Detail = $"Unlike in run {run.SessionId.ToText()}: {finding.Detail}" });
    }

    private IEnumerable<UpgradeFinding> CheckSchedule(Runbook runbook, Schedule schedule)
    {
        var request = planner.CreateRequest(runbook, schedule.EnvironmentProfile, PlannerInputConverter.ReadInputs(schedule.Inputs));
        if (PlanCompiler.Compile(request).Plan is not { } manual
            || PlanCompiler.Compile(request with { IsScheduled = true }).Plan is not { } scheduled)
            return [];
        return manual.Steps.Zip(scheduled.Steps)
            .Where(s => s.First is { OnFailure: OnFailure.Pause, Omitted: null } && s.Second.OnFailure == OnFailure.Fail)
            .Take(1).Select(s => new UpgradeFinding("scheduled_failure", $"{PlanComparer.FormatStep(s.First)} will end a run of the schedule "
                + $"{schedule.Name} if it fails, instead of pausing it. To keep pausing, set 'on_failure: pause' on the checks."));
    }
}
