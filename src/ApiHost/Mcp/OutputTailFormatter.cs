using System.Text.Json.Nodes;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>
/// Formats the last output lines of a session's steps, so that an AI agent does not need a call for each step. The total is limited to
/// about two pages, and the latest steps take priority.
/// </summary>
internal static class OutputTailFormatter
{
    public const string SandboxNotice = "This output is from the worker's sandbox, not from a host.";

    private const int MinCharsPerStep = 1500;
    private const int MaxCharsPerSession = 8000;
    private static readonly string[] TailFields = ["stdout_tail", "stderr_tail"];

    /// <summary>Returns the last output lines of each step, in step order.</summary>
    public static IEnumerable<ProgramOutput> FormatStepTails(long sessionId, JsonObject session)
    {
        var remainingChars = MaxCharsPerSession;
        var results = new Stack<ProgramOutput>();
        var outputs = session["outputs"] as JsonObject ?? [];
        var steps = (session["steps"] as JsonArray ?? []).ToDictionary(step => step!["step_number"]!.GetValue<long>());
        var maxCharsPerStep = Math.Max(MinCharsPerStep, MaxCharsPerSession / Math.Max(1, outputs.Count));
        foreach (var (step, output) in outputs.OrderByDescending(o => int.Parse(o.Key, CultureInfo.InvariantCulture)))
        {
            var tails = TailFields.Select(n => output?[n]?.ToString().TrimEnd());
            var text = string.Join('\n', tails.Where(t => !string.IsNullOrEmpty(t)));
            if (text.Length == 0) continue;
            var tail = GetTail(text, Math.Min(remainingChars, maxCharsPerStep));
            remainingChars -= tail.Length;
            var isCut = tail.Length < text.Length || HasEarlierOutput(output!);
            var description = isCut ? "last lines only; call read_output for the full output" : "all recent output";
            var number = long.Parse(step, CultureInfo.InvariantCulture);
            var isSandboxed = RunsInSandbox(steps.GetValueOrDefault(number));
            var heading = $"Step {step} of run {sessionId}, {description}.{(isSandboxed ? " " + SandboxNotice : "")}";
            results.Push(new(number, heading, tail) { IsCut = isCut, IsFromSandbox = isSandboxed });
            if (remainingChars >= MinCharsPerStep / 10) continue;

            // The earlier steps are left out.
            results.Push(results.Pop() with { IsCut = true });
            break;
        }

        return results;
    }

    /// <summary>Returns whether a step, as the API returns it, has no target.</summary>
    public static bool RunsInSandbox(JsonNode? step) => step is not null
        && (step["connector"] ?? step["target"] ?? step["host_counts"]) is null && step["hosts"] is not JsonArray { Count: > 0 }
        && !(step["fields"] as JsonArray ?? []).Any(field => field!["name"]!.ToString() is "cluster" or "ask");

    private static bool HasEarlierOutput(JsonNode output) => output["truncated"]?.GetValue<bool>() == true
        || output["bytes"]!.GetValue<long>() > TailFields.Sum(name => Encoding.UTF8.GetByteCount(output[name]?.ToString() ?? ""));

    /// <summary>Returns at most the last <paramref name="maxLength"/> characters of the text, starting at a line boundary if possible.</summary>
    private static string GetTail(string text, int maxLength)
    {
        if (text.Length <= maxLength) return text;
        var tail = text[^maxLength..];
        return tail.IndexOf('\n', StringComparison.Ordinal) is var newline and >= 0 && newline < maxLength - 1 ? tail[(newline + 1)..] : tail;
    }
}
