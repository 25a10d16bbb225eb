using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Prints the steps of a preview or a run as a table with one row per step.</summary>
internal static class StepTablePrinter
{
    // If a run has more steps than this, tables omit the pending or successful steps that have the same state as their neighbors.
    internal const int MaxStepsShown = 100;
    private const int MinWidthForAllColumns = 150;

    /// <summary>The table columns that show a step's result.</summary>
    internal static readonly TableColumn<StepView>[] ResultColumns =
    [
        new("STATE", StateNameFormatter.FormatStepStateWithReason),
        new("EXIT", step => step.ExitCode.ToText()),
        new("TIME", step => FormatDuration(step.ExecutionMs)),
    ];

    /// <summary>Prints a preview's steps. On a terminal, their commands matter more than their phases.</summary>
    internal static void PrintPlan(CliOutputPrinter printer, PreviewSheet plan)
    {
        var steps = plan.Steps.Where(HasOwnRow).ToList();
        var isNumbered = steps.TrueForAll(step => step.Label.Length == 0);
        TableColumn<PreviewStep>[] columns =
        [
            new("STEP", step => step.StepNumber.ToText()),
            new("PHASE", step => step.Phase) { IsOptional = true },
            new("NAME", step => isNumbered ? step.Name : step.Label) { IsFreeText = true },
            new("APPROVAL", PlanSummaryPrinter.FormatApproval),
            new("ROLLBACK", PlanSummaryPrinter.FormatRollback),
        ];
        var command = new TableColumn<PreviewStep>("COMMAND", step => FormatCommand(step.Command, step.Fields)) { IsFreeText = true };
        Print(printer, steps.Count <= MaxStepsShown ? steps : [steps[0], steps[^1]], steps.Count, isNumbered ? columns : columns[1..], command);
    }

    /// <summary>Prints a run's steps. On a terminal, their names matter more than their commands.</summary>
    /// <param name="showsAll">Whether to list every generated step, and the numbers that <c>--step</c> accepts.</param>
    internal static void PrintRun(CliOutputPrinter printer, SessionView run, bool showsAll)
    {
        var steps = run.Steps.Where(step => showsAll || HasOwnRow(step.IsGenerated(), step.State)).ToList();
        var shown = steps.Count <= MaxStepsShown ? steps : [.. steps.Where((step, index) => IsNotableStep(steps, step, index)).Take(MaxStepsShown)];
        TableColumn<StepView>[] columns =
        [
            new("STEP", step => step.StepNumber.ToText()),
            new("PHASE", step => step.Phase) { IsOptional = true },
            new("NAME", step => step.Label.Length > 0 ? step.Label : step.Name) { IsFreeText = true },
            .. ResultColumns,
            new("BLAST RADIUS", step => step.BlastRadius) { IsOptional = true },
        ];
        var command = new TableColumn<StepView>("COMMAND", step => FormatCommand(step.Command, step.Fields)) { IsFreeText = true, IsOptional = true };
        long total = steps.Count;
        if (BriefResponseReader.IsExcerpt(run))
            total = run.Summary.ReadOwnTotals().Sum(part => part.Count) + steps.Count(step => step.IsGenerated());
        Print(printer, shown, total, showsAll || run.IsNumbered() ? columns : columns[1..], command);
    }

    internal static string FormatDuration(long? milliseconds) => milliseconds is null ? "" : ElapsedTimeFormatter.FormatMilliseconds(milliseconds);

    /// <summary>A generated step is part of the step that it serves, unless it is denied or needs its own approval.</summary>
    internal static bool HasOwnRow(PreviewStep step) =>
        !step.IsGenerated() || step.Verdict == "deny" || step.Gate is { Exists: true, Automatic: false };

    /// <summary>A generated step is part of the step that it serves, unless the run is waiting for it or it has failed.</summary>
    internal static bool HasOwnRow(bool isGenerated, string state) => !isGenerated || state is "running" or "awaiting_approval" or "failed";

    private static void Print<T>(CliOutputPrinter printer, IReadOnlyList<T> shown, long total, TableColumn<T>[] columns, TableColumn<T> command)
    {
        printer.PrintTable(shown, "no steps", [.. columns.Where(c => !c.IsOptional || printer.MaxWidth is null or >= MinWidthForAllColumns), command]);
        if (shown.Count < total) printer.PrintLine($"Showing {shown.Count} of {total} steps. Use -o json to see all.");
    }

    /// <summary>
    /// Returns whether a step stays in a shortened table: it is first, last, failed or running, or its state differs from that of an
    /// adjacent step.
    /// </summary>
    private static bool IsNotableStep(List<StepView> steps, StepView step, int index) =>
        index == 0 || index == steps.Count - 1 || step.State is "failed" or "running" || step.Hosts.Any(HostResultFormatter.HasFailed)
            || step.State != steps[index - 1].State || step.State != steps[index + 1].State;

    /// <summary>Formats a step's command as one line, prefixed with the user that it runs as.</summary>
    private static string FormatCommand(ApiValue command, IEnumerable<NamedValue> fields) =>
        (StepDetailsPrinter.GetBecomeUser(fields) is { Length: > 0 } account ? $"as {account}: " : "") + command.ToCommandSummary();
}
