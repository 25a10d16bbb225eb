using System.Text.Json.Nodes;
using ModelContextProtocol.Protocol;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>
/// Formats the last output lines of a session's steps, so that an AI agent does not need a call for each step. The total is limited to
/// about two pages, and the latest steps take priority.
/// </summary>
internal static class OutputTailFormatter
{
    private const int MinCharsPerStep = 1500;
    private const int MaxCharsPerSession = 8000;
    private static readonly string[] TailFields = ["stdout_tail", "stderr_tail"];

    /// <summary>Returns the last output lines of each step, in step order, marked as untrusted data.</summary>
    public static IEnumerable<CallToolResult> FormatStepTails(long sessionId, JsonObject session)
    {
        var remainingChars = MaxCharsPerSession;
        var results = new Stack<CallToolResult>();
        var outputs = session["outputs"] as JsonObject ?? [];
        var maxCharsPerStep = Math.Max(MinCharsPerStep, MaxCharsPerSession / Math.Max(1, outputs.Count));
        foreach (var (step, output) in outputs.OrderByDescending(o => int.Parse(o.Key, CultureInfo.InvariantCulture)))
        {
            var tails = TailFields.Select(n => output?[n]?.ToString().TrimEnd());
            var text = string.Join('\n', tails.Where(t => !string.IsNullOrEmpty(t)));
            if (text.Length == 0) continue;
            var tail = GetTail(text, Math.Min(remainingChars, maxCharsPerStep));
            remainingChars -= tail.Length;
            var description = tail.Length < text.Length ? "last lines only; call read_output for the full output" : "all recent output";
            results.Push(ToolResultFactory.FromProgramOutput($"Step {step} of run {sessionId}, {description}.", tail));
            if (remainingChars < MinCharsPerStep / 10) break;
        }

        return results;
    }

    /// <summary>Returns at most the last <paramref name="maxLength"/> characters of the text, starting at a line boundary if possible.</summary>
    private static string GetTail(string text, int maxLength)
    {
        if (text.Length <= maxLength) return text;
        var tail = text[^maxLength..];
        return tail.IndexOf('\n', StringComparison.Ordinal) is var newline and >= 0 && newline < maxLength - 1 ? tail[(newline + 1)..] : tail;
    }
}
