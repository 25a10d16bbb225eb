using Spectre.Console;

namespace Cavra.Actors.Bench.Report;

/// <summary>Writes benchmark results as a console table or a JSON file.</summary>
internal static class BenchReportWriter
{
    private static readonly JsonSerializerOptions JsonOptions =
        new() { WriteIndented = true, PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    internal static void PrintTable(IEnumerable<Measurement> measurements)
    {
        var table = new Table().AddColumns("scenario", "measured", "value", "unit", "aim", "", "detail");
        table.Columns[2].RightAligned();
        foreach (var m in measurements)
        {
            var mark = m.Met switch { true => "[green]met[/]", false => "[red]missed[/]", null => "" };
            var value = m.Value?.ToString("#,0.##") ?? "";
            table.AddRow(Markup.Escape(m.Scenario), Markup.Escape(m.Name), value, m.Unit, Markup.Escape(m.Aim ?? ""), mark, Markup.Escape(m.Detail ?? ""));
        }

        if (Console.IsOutputRedirected)
        {
            // Redirected output needs no colors and is not limited to the terminal width.
            AnsiConsole.Profile.Capabilities.ColorSystem = ColorSystem.NoColors;
            AnsiConsole.Profile.Width = 200;
        }

        AnsiConsole.Write(table);
    }

    internal static void WriteJsonFile(string path, IReadOnlyList<Measurement> measurements) =>
        System.IO.File.WriteAllText(path, JsonSerializer.Serialize(new
        {
            Machine = new { Cores = Environment.ProcessorCount, Os = System.Runtime.InteropServices.RuntimeInformation.OSDescription },
            At = DateTimeOffset.UtcNow,
            Measurements = measurements,
        }, JsonOptions) + "\n");
}
