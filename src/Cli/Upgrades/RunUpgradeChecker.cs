using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>Finds what this release does differently with the remaining steps of a waiting run.</summary>
/// <param name="clusterFormat">The format level of the oldest server or worker.</param>
internal sealed partial class RunUpgradeChecker(UpgradeApiReader api, UpgradePlanner planner, PlaybookChecker playbooks, long clusterFormat)
{
    private const string Advice = "Cancel it and start a new run on the new release, unless it can finish before the upgrade.";

    internal async Task<List<UpgradeFinding>> CheckAsync(string id)
    {
        var run = await api.GetAsync("executions/" + Uri.EscapeDataString(id));
        var isCommand = run.GetText("runbook_id") == AdHocCommand.RunbookId;
        if (isCommand && run.GetText("inputs.shell").Length > 0)
            return [UpgradeFinding.CreateUnchecked($"a notebook's block depends on the blocks before it. {Advice}")];
        var stored = isCommand ? default
            : await api.GetAsync($"runbooks/{Uri.EscapeDataString(run.GetText("runbook_id"))}?version={run.GetText("runbook_version")}");
        var runbook = isCommand
            ? AdHocRunbookBuilder.BuildRunbook(ReadCommand(run.GetByPath("inputs")), out _)
            : RunbookLoader.LoadStored(stored.GetByPath("runbook").GetRawText()).Runbook;
        var inputs = isCommand ? ImmutableSortedDictionary<string, string>.Empty : UpgradeApiReader.ReadInputs(run);
        if (runbook is null || planner.PlanRun(runbook, run, inputs).Plan is not { } plan)
            return [UpgradeFinding.CreateUnchecked($"the run cannot be planned again from what the server has recorded. {Advice}")];
        var remaining = PlanComparer.PairSteps(run, plan).Where(pair => pair.Old.GetText("state") != "succeeded").ToList();
        if (PlanComparer.FindStricterStep(run, remaining, plan) is { } stricter)
            return [stricter with { Detail = $"{stricter.Detail} The run will stop or ask again. {Advice}" }];
        return
        [
            .. remaining.Where(pair => HasRewordedPreview(run, plan, pair.Step)).Take(1).Select(pair => new UpgradeFinding("preview_repeated",
                $"{PlanComparer.FormatStep(pair.Step)} has a preview that this release may word differently. The run then previews it again and "
                    + "needs a new approval. To avoid that, finish the run before the upgrade.")),
            .. remaining.SelectMany(pair => playbooks.Check(pair.Step, stored)).DistinctBy(finding => finding.Code)
                .Select(finding => finding with { Detail = $"{finding.Detail} A change to the runbook applies only to new runs." }),
        ];
    }

    private static AdHocCommand ReadCommand(JsonElement inputs)
    {
        string? Read(string name) => inputs.GetText(name) is { Length: > 0 } value ? value : null;
        return new(inputs.GetText("command"))
        {
            Hosts = [.. inputs.GetItems("hosts").Select(ApiJsonExtensions.ToDisplayString)],
            Become = Read("become"),
            Timeout = Read("timeout"),
            Rollback = Read("rollback"),
            NoRollback = Read("no_rollback"),
            Cluster = Read("cluster"),
            Namespace = Read("namespace"),
            Then = [.. inputs.GetItems("then").Select(ReadCommand)],
        };
    }

    /// <summary>Matches the Kubernetes changes whose earlier wording a worker no longer accepts as the same preview.</summary>
    [GeneratedRegex(@"^(delete|evict|\w+ secrets\b)|generateName",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking, 5000)]
    private static partial Regex RewordedChangeRegex();

    private bool HasRewordedPreview(JsonElement run, SessionPlan plan, PlannedStep step)
    {
        if (step.Preview is not { } preview || clusterFormat >= FormatLevel.Eighth) return false;
        var (old, _) = PlanComparer.PairSteps(run, plan).FirstOrDefault(pair => pair.Step.StepId == preview.PreviewStepId);
        if (old.GetText("state") != "succeeded") return false;
        // The diffs of playbooks last changed with level 7. A command's own preview does not depend on the release.
        return preview.IsAuto
            ? RewordedChangeRegex().IsMatch(run.GetText($"outputs.{old.GetText("step_number")}.stdout_tail"))
            : step.Connector == "ansible" && clusterFormat < FormatLevel.Seventh;
    }
}
