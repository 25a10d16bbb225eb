using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Databases;

/// <summary>Implements <c>cavra run result</c>.</summary>
internal static class RunResultCommand
{
    internal static Command Create(CliContext context)
    {
        var id = RunCommands.CreateIdArgument();
        var step = new Option<int?>("--step", "-s") { Description = "Step number (default: every database step)", HelpName = "N" };
        var rollback = new Option<bool>("--rollback") { Description = "Print the result of the step's rollback" };
        var command = new Command(
            "result", "Print the rows and messages that a database returned\nOnly the database's groups, the run's approvers and auditors can see them.")
        {
            id, step, rollback, SqlResultPrinter.CreateCsvOption(),
        };
        return command.WithApiHandler(context, "operator", async call =>
        {
            var run = await call.Client.Executions[call.GetValue(id)].GetAsync(call.CancellationToken);
            // Scripts expect a command to be step 1.
            var number = call.GetValue(step) == 1 && run.Steps.Any(IsPassedCheck) ? 2 : call.GetValue(step);
            var steps = run.Steps.Where(s => (HasRunSql(s) || HasPreviewedRows(s)) && (number ?? s.StepNumber) == s.StepNumber).ToList();
            var hasResult = false;
            var exitCode = ExitCodes.Ok;
            foreach (var selected in steps)
            {
                if (steps.Count > 1)
                    call.Printer.PrintStatus($"--- {selected.ToHeading()}");
                var printer = new SqlResultPrinter(call);
                hasResult |= await printer.TryPrintAsync(run.SessionId, selected.StepNumber, call.GetValue(rollback));
                if (printer.IsExportIncomplete)
                    exitCode = ExitCodes.Failed;
            }

            return hasResult ? exitCode
                : throw CliFailureException.WithCode(ApiError.NoResult, "No database has returned rows or messages, or the result has expired.");
        });
    }

    /// <summary>Returns the line that leads from a run's row counts to its rows, or null if it has not used a database.</summary>
    internal static string? FormatHint(SessionView run) =>
        run.Steps.Any(HasRunSql) ? $"rows and database messages: {CliExecutable.Name} run result {run.SessionId}" : null;

    private static bool HasRunSql(StepView step) => step is { Connector: "database", Outcome.Length: > 0 } && !IsPassedCheck(step);

    /// <summary>Until a step runs, its result is that of its preview.</summary>
    private static bool HasPreviewedRows(StepView step) =>
        step is { Connector: "database", State: "awaiting_approval", Inspection.State: "succeeded" } && step.Inspection.StepNumber == step.StepNumber;

    private static bool IsPassedCheck(StepView step) => step is { Command.Text: SqlScript.PrecheckCommand, Outcome: "succeeded" };
}
