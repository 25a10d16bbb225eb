using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run compare</c>, which shows the differences between two runs.</summary>
internal static class RunCompareCommand
{
    private static readonly string[] Sections = ["facts", "inputs", "steps", "outputs"];

    internal static Command Create(CliContext context)
    {
        var first = new RunIdArgument("A") { Description = "Run ID or ticket ID of the baseline run, such as one that succeeded" };
        var second = new RunIdArgument("B") { Description = "Run ID or ticket ID of the run to compare with the baseline" };
        var command = new Command("compare", "Compare the inputs, runbook, steps and output of two runs")
        {
            first,
            second,
        };
        return command.WithApiHandler(context, "viewer", async call =>
        {
            var difference = await SessionDiffBuilder.CompareSessionsAsync(call, call.GetValue(first), call.GetValue(second));
            return call.Printer.PrintResponse(
                difference, () => PrintDifferences(call.Printer, difference, call.GetValue(first), call.GetValue(second)));
        });
    }

    private static void PrintDifferences(CliOutputPrinter printer, JsonElement difference, long first, long second)
    {
        var (a, b) = ($"RUN {first}", $"RUN {second}");
        PrintTableSection("facts", new("", "name"), new(a, "a"), new(b, "b"));
        PrintTableSection("inputs", new("INPUT", "name"), new(a, "a"), new(b, "b"));
        PrintTableSection(
            "steps", new("STEP", "step_number"), new(a, step => FormatStepSummary(step, "a")), new(b, step => FormatStepSummary(step, "b")));
        PrintTextSection("--- runbook", difference.GetText("source"));
        foreach (var output in difference.GetItems("outputs"))
        {
            var truncationNote = output.IsTrue("cut") ? $" (first {SessionDiffBuilder.MaxOutputBytes >> 10} KiB)" : "";
            PrintTextSection($"--- output of step {output.GetText("step_number")}{truncationNote}", output.GetText("difference"));
        }

        if (Sections.All(part => !difference.GetItems(part).Any()) && difference.GetText("source").Length == 0)
            printer.PrintStatus("no differences");

        void PrintTableSection(string section, params JsonTableColumn[] columns)
        {
            if (difference.GetItems(section).Any())
                printer.PrintTable(difference.GetItems(section), "", [columns[0], .. columns[1..].Select(c => c with { IsWrapped = true })]);
        }

        void PrintTextSection(string heading, string text)
        {
            if (text.Length == 0) return;
            printer.PrintLine(heading);
            printer.PrintIndented(text);
        }
    }

    private static string FormatStepSummary(JsonElement step, string side)
    {
        if (step.GetText(side + ".name").Length == 0) return "no such step";
        var exit = step.GetInt64OrNull(side + ".exit_code") is { } code and not 0 ? $", exit {code}" : "";
        var duration = step.GetInt64OrNull(side + ".execution_ms") is { } ms ? $", {ms} ms" : "";
        return $"{step.GetText(side + ".name")}: {step.GetText(side + ".state")}{exit}{duration}";
    }
}
