using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Says what <c>runbook_failures: as_written</c> changes for a runbook in prod.</summary>
public static class AuthorDecisions
{
    private const int MaxListedSteps = 5;

    public static IEnumerable<string> Describe(Runbook runbook)
    {
        if (!runbook.Environments.Contains(TargetEnvironment.Prod))
            yield break;
        if (ListWrittenActions(runbook).ToList() is [_, ..] written)
            yield return $"In prod, on_failure applies as written for {FormatNames(written)}. The run keeps its changes, and does not pause.";
        if (runbook.Steps.Where(LacksRollback).ToList() is [_, ..] irreversible)
            yield return $"In prod, a change without a written rollback runs even if Cavra cannot save it: {FormatNames(irreversible)}.";
    }

    /// <summary>
    /// Without the setting, refuses <c>on_failure: fail</c> after a declared change in a runbook that is meant for prod. For any other runbook,
    /// the plan replaces the action.
    /// </summary>
    /// <param name="lines">The line of each step, if it is known.</param>
    public static RunbookProblem? FindRestrictedFailure(Runbook runbook, ImmutableArray<int> lines)
    {
        if (!runbook.Environments.Contains(TargetEnvironment.Prod) || runbook.Environments.Length == Enum.GetValues<TargetEnvironment>().Length)
            return null;

        RunbookStep? change = null;
        foreach (var (index, (_, step)) in runbook.EnumerateAllSteps().Index())
        {
            if (step is { Rollback: not null } or { Irreversible: true } or { Destructive: true } or { Ask: not null })
                change ??= step;
            if (change is null || step.OnFailure != OnFailure.Fail)
                continue;
            return new(lines.IsDefault ? 1 : Math.Max(1, lines.ElementAtOrDefault(index)), 1, FormatPath(runbook, step) + ".on_failure",
                $"on_failure: fail is not allowed in prod at or after a step that can make changes ('{change.Name}'). Use 'pause' or 'rollback', "
                    + "or ask an admin for the policy setting `runbook_failures: as_written`.");
        }

        return null;
    }

    /// <summary>Lists the steps whose <c>on_failure</c> prod would otherwise replace after a change.</summary>
    internal static IEnumerable<RunbookStep> ListWrittenActions(Runbook runbook) =>
        runbook.EnumerateAllSteps().Select(entry => entry.Step)
            .Where(step => step is { OnFailure: OnFailure.Fail or OnFailure.Continue, RequiresRollback: false });

    private static string FormatPath(Runbook runbook, RunbookStep step)
    {
        (string Name, ImmutableArray<RunbookStep> Steps)[] phases =
            [("prechecks", runbook.Prechecks), ("steps", runbook.Steps), ("postchecks", runbook.Postchecks)];
        var paths = phases.SelectMany(phase => phase.Steps.Select((other, index) => (Step: other, Path: $"{phase.Name}[{index}]")));
        return step.SourcePath ?? paths.First(entry => ReferenceEquals(entry.Step, step)).Path;
    }

    private static bool LacksRollback(RunbookStep step)
    {
        if (step is not { Rollback: null, Irreversible: false, Ask: null, IsCheck: false, Login: not TargetLogins.Read })
            return false;
        if (DatabaseStepFields.HasSql(step))
            return RowChangeDetector.IsRowChange(step);
        return StepConnectorRegistry.FindByName(step.Connector) is { SupportsScripts: true } connector
            && !ReadOnlyStepAnalyzer.AppearsReadOnly(step.Command, PolicyData.Default, connector.RequiresHosts);
    }

    private static string FormatNames(List<RunbookStep> steps)
    {
        var names = string.Join(", ", steps.Take(MaxListedSteps).Select(step => $"'{step.Name}'"));
        return steps.Count > MaxListedSteps ? $"{names} and {steps.Count - MaxListedSteps} more" : names;
    }
}
