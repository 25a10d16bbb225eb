using System.Text.Json.Nodes;
using ModelContextProtocol.Protocol;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>
/// Formats the last output lines of a session's steps, so that an AI agent does not need a call for each step. The total is limited to
/// about one page, and the latest steps take priority.
/// </summary>
internal static class LastLines
{
    private const int MostOfStep = 1500;
    private const int MostOfRun = 4500;
    private static readonly string[] Tails = ["stdout_tail", "stderr_tail"];

    /// <summary>Returns the last output lines of each step, in step order, marked as untrusted data.</summary>
    public static IEnumerable<CallToolResult> Of(long run, JsonObject session)
    {
        var left = MostOfRun;
        var shown = new Stack<CallToolResult>();
        var outputs = session["outputs"] as JsonObject ?? [];
        foreach (var (step, output) in outputs.OrderByDescending(o => int.Parse(o.Key, CultureInfo.InvariantCulture)))
        {
            var tails = Tails.Select(n => output?[n]?.ToString().TrimEnd());
            var text = string.Join('\n', tails.Where(t => !string.IsNullOrEmpty(t)));
            if (text.Length == 0) continue;
            var cut = Cut(text, Math.Min(left, MostOfStep));
            left -= cut.Length;
            var more = cut.Length < text.Length ? "last lines only; call read_output for the full output" : "all recent output";
            shown.Push(ToolAnswer.Printed($"Step {step} of run {run}, {more}.", cut));
            if (left < MostOfStep / 10) break;
        }

        return shown;
    }

    /// <summary>Returns at most the last <paramref name="most"/> characters of the text, starting at a line boundary if possible.</summary>
    private static string Cut(string text, int most)
    {
        if (text.Length <= most) return text;
        var end = text[^most..];
        return end.IndexOf('\n', StringComparison.Ordinal) is var line and >= 0 && line < most - 1 ? end[(line + 1)..] : end;
    }
}
