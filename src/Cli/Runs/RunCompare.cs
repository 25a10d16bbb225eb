using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run compare</c>, which shows the differences between two runs.</summary>
internal static class RunCompare
{
    private static readonly string[] Parts = ["facts", "inputs", "steps", "outputs"];

    internal static Command Create(CliContext context)
    {
        var first = new Argument<long>("A") { Description = "ID of the first run, such as a successful one" };
        var second = new Argument<long>("B") { Description = "ID of the second run" };
        var command = new Command("compare", "Compare the inputs, runbook, steps and output of two runs")
        {
            first,
            second,
        };
        return command.Acting(context, "viewer", async call =>
        {
            var difference = await RunComparison.Read(call, call.Value(first), call.Value(second));
            return call.Printer.Answer(difference, () => Print(call.Printer, difference, call.Value(first), call.Value(second)));
        });
    }

    private static void Print(Printer printer, JsonElement difference, long first, long second)
    {
        var (a, b) = ($"RUN {first}", $"RUN {second}");
        Table("facts", new("", "name"), new(a, "a"), new(b, "b"));
        Table("inputs", new("INPUT", "name"), new(a, "a"), new(b, "b"));
        Table("steps", new("STEP", "step_number"), new(a, step => Side(step, "a")), new(b, step => Side(step, "b")));
        Text("--- runbook", difference.Text("source"));
        foreach (var output in difference.Items("outputs"))
        {
            var cut = output.IsTrue("cut") ? $" (first {RunComparison.MostOutput >> 10} KiB)" : "";
            Text($"--- output of step {output.Text("step_number")}{cut}", output.Text("difference"));
        }

        if (Parts.All(part => !difference.Items(part).Any()) && difference.Text("source").Length == 0)
            printer.Remark("no differences");

        void Table(string part, params Column[] columns)
        {
            if (difference.Items(part).Any()) printer.Table(difference.Items(part), "", columns);
        }

        void Text(string heading, string text)
        {
            if (text.Length == 0) return;
            printer.Line(heading);
            printer.Block(text);
        }
    }

    private static string Side(JsonElement step, string side)
    {
        if (step.Text(side + ".name").Length == 0) return "no such step";
        var exit = step.Number(side + ".exit_code") is { } code and not 0 ? $", exit {code}" : "";
        var took = step.Number(side + ".execution_ms") is { } ms ? $", {ms} ms" : "";
        return $"{step.Text(side + ".name")}: {step.Text(side + ".state")}{exit}{took}";
    }
}
