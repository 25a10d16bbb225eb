using Cavra.Actors.Client;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Targets;
using RunbookVersion = Cavra.Actors.Client.Models.RunbookVersion;
using StepStateValues = Cavra.Actors.Client.Models.StepStateValues;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>Finds what this release does differently with the remaining steps of a waiting run.</summary>
internal sealed class RunUpgradeChecker(CavraClient client, UpgradePlanner planner, PlaybookChecker playbooks, FolderScriptChecker scripts)
{
    private const string Advice = "Cancel it and start a new run on the new release, unless it can finish before the upgrade.";

    internal async Task<List<UpgradeFinding>> CheckAsync(long id, CancellationToken cancellationToken)
    {
        var run = await client.Executions[id].GetAsync(cancellationToken);
        var isCommand = run.RunbookId == AdHocCommand.RunbookId;
        if (isCommand && run.Inputs["shell"].Text.Length > 0)
            return [UpgradeFinding.CreateUnchecked($"a notebook's block depends on the blocks before it. {Advice}")];
        var stored = isCommand ? RunbookVersion.Empty
            : await client.Runbooks[run.RunbookId].GetAsync(new() { Version = run.RunbookVersion }, cancellationToken);
        var runbook = isCommand
            ? AdHocRunbookBuilder.BuildRunbook(ReadCommand(run.Inputs), out _)
            : RunbookLoader.LoadStored(stored.Runbook.ToJsonString()).Runbook;
        var inputs = isCommand ? ImmutableSortedDictionary<string, string>.Empty : PlannerInputConverter.ReadInputs(run.Inputs);
        // The server does not return a secret's value, and policy decides on a stand-in anyway.
        foreach (var name in SecretInputDetector.ListSealedInputs(runbook?.Inputs ?? []).Where(name => run.Inputs[name].Text == "***"))
            inputs = inputs.SetItem(name, "\"stand-in\"");
        var folders = runbook is null ? null : await scripts.FindFoldersAsync(runbook, run, cancellationToken);
        if (runbook is null || planner.PlanRun(runbook, run, inputs, folders).Plan is not { } plan)
            return [UpgradeFinding.CreateUnchecked($"the run cannot be planned again from what the server has recorded. {Advice}")];
        var remaining = PlanComparer.PairSteps(run, plan).Where(pair => pair.Old.State != StepStateValues.Succeeded).ToList();
        if (PlanComparer.FindStricterStep(run, remaining, plan) is { } stricter)
            return [stricter with { Detail = $"{stricter.Detail} The run will stop or ask again. {Advice}" }];
        return
        [
            .. remaining.SelectMany(pair => playbooks.Check(pair.Step, stored)).DistinctBy(finding => finding.Code)
                .Select(finding => finding with { Detail = $"{finding.Detail} A change to the runbook applies only to new runs." }),
        ];
    }

    private static AdHocCommand ReadCommand(ApiValue inputs)
    {
        string? Read(string name) => inputs[name].Text is { Length: > 0 } value ? value : null;
        return new(inputs["command"].Text)
        {
            Hosts = [.. inputs["hosts"].Items.Select(host => host.Text)],
            Become = Read("become"),
            Timeout = Read("timeout"),
            Rollback = Read("rollback"),
            NoRollback = Read("no_rollback"),
            Cluster = Read("cluster"),
            Namespace = Read("namespace"),
            Target = Read(TargetReference.Field),
            Then = [.. inputs["then"].Items.Select(ReadCommand)],
        };
    }
}
