using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Computes the differences between two sessions. Equal values are omitted.</summary>
internal static class SessionDiffBuilder
{
    /// <summary>The maximum number of bytes of each step's output to compare.</summary>
    internal const int MaxOutputBytes = 128 << 10;

    private static readonly string[] ComparedFields = ["runbook_id", "runbook_version", "state", "reason", "environment_profile",
        "requested_by", "worker_id"];

    internal static async Task<JsonElement> CompareSessionsAsync(ApiCommandContext call, long first, long second)
    {
        var a = await call.Api.GetAsync(RunCommands.GetSessionPath(first), call.CancellationToken);
        var b = await call.Api.GetAsync(RunCommands.GetSessionPath(second), call.CancellationToken);
        var difference = new JsonObject
        {
            ["runs"] = new JsonArray(first, second),
            ["facts"] = CollectChangedValues(ComparedFields.Select(name => (name, a.GetText(name), b.GetText(name)))),
            ["inputs"] = CollectChangedValues(GetInputNames(a, b).Select(name => (name, GetInputValue(a, name), GetInputValue(b, name)))),
            ["source"] = await DiffRunbookSourcesAsync(call, a, b),
            ["steps"] = DiffSteps(a, b),
            ["outputs"] = await DiffStepOutputsAsync(call, a, b),
        };
        return difference.ToJsonElement();
    }

    private static JsonArray CollectChangedValues(IEnumerable<(string Name, string A, string B)> values) =>
        new([.. values.Where(v => v.A != v.B).Select(v => new JsonObject { ["name"] = v.Name, ["a"] = v.A, ["b"] = v.B })]);

    private static IEnumerable<string> GetInputNames(JsonElement a, JsonElement b) =>
        new[] { a, b }
            .Select(run => run.GetByPath("inputs"))
            .Where(inputs => inputs.ValueKind == JsonValueKind.Object)
            .SelectMany(inputs => inputs.EnumerateObject().Select(i => i.Name))
            .Distinct(StringComparer.Ordinal);

    // Look up the property directly instead of by dotted path, because an input name may contain a dot.
    private static string GetInputValue(JsonElement session, string name) =>
        session.GetByPath("inputs") is { ValueKind: JsonValueKind.Object } inputs && inputs.TryGetProperty(name, out var value)
            ? ApiJsonExtensions.ToDisplayString(value)
            : "";

    private static async Task<string> DiffRunbookSourcesAsync(ApiCommandContext call, JsonElement a, JsonElement b)
    {
        if (a.GetText("runbook_id") != b.GetText("runbook_id") || a.GetText("runbook_version") == b.GetText("runbook_version")) return "";
        return UnifiedDiffFormatter.FormatDiff(await GetRunbookSourceAsync(a), await GetRunbookSourceAsync(b));

        async Task<string> GetRunbookSourceAsync(JsonElement session) =>
            (await call.Api.GetAsync(
                $"/api/v1/runbooks/{Uri.EscapeDataString(session.GetText("runbook_id"))}?version={session.GetText("runbook_version")}",
                call.CancellationToken)).GetText("source");
    }

    private static JsonArray DiffSteps(JsonElement a, JsonElement b)
    {
        var steps = new JsonArray();
        foreach (var (number, stepA, stepB) in PairStepsByNumber(a, b))
        {
            if (stepA.GetText("name") == stepB.GetText("name") && stepA.GetText("state") == stepB.GetText("state")
                && stepA.GetText("exit_code") == stepB.GetText("exit_code")
                && AreDurationsSimilar(stepA.GetInt64OrNull("execution_ms"), stepB.GetInt64OrNull("execution_ms"))) continue;
            steps.Add((JsonNode)new JsonObject { ["step_number"] = number, ["a"] = BuildStepSummary(stepA), ["b"] = BuildStepSummary(stepB) });
        }

        return steps;
    }

    private static JsonObject BuildStepSummary(JsonElement step) => new()
    {
        ["name"] = step.GetText("name"),
        ["state"] = step.GetText("state"),
        ["exit_code"] = step.GetInt64OrNull("exit_code"),
        ["execution_ms"] = step.GetInt64OrNull("execution_ms"),
    };

    /// <summary>Returns whether two durations in milliseconds differ by less than 25% or by less than one second.</summary>
    private static bool AreDurationsSimilar(long? a, long? b) =>
        a == b || (a is { } x && b is { } y && Math.Abs(x - y) < Math.Max(1000, Math.Max(x, y) / 4));

    private static async Task<JsonArray> DiffStepOutputsAsync(ApiCommandContext call, JsonElement a, JsonElement b)
    {
        var outputs = new JsonArray();
        foreach (var (number, stepA, stepB) in PairStepsByNumber(a, b))
        {
            var (outputA, isTruncatedA) = await GetStepOutputAsync(call, a, stepA, number);
            var (outputB, isTruncatedB) = await GetStepOutputAsync(call, b, stepB, number);
            if (UnifiedDiffFormatter.FormatDiff(outputA, outputB) is { Length: > 0 } difference)
                outputs.Add(
                    (JsonNode)new JsonObject { ["step_number"] = number, ["cut"] = isTruncatedA || isTruncatedB, ["difference"] = difference });
        }

        return outputs;
    }

    private static async Task<(string Text, bool IsCut)> GetStepOutputAsync(
        ApiCommandContext call, JsonElement session, JsonElement step, long number)
    {
        if (step.GetText("started_at").Length == 0) return ("", false);
        var path = RunCommands.GetSessionPath(session.GetInt64OrNull("session_id") ?? 0, $"/steps/{number}/output?limit={MaxOutputBytes + 1}");
        var bytes = await call.Api.GetBytesAsync(path, call.CancellationToken);
        return (Encoding.UTF8.GetString(bytes.AsSpan(0, Math.Min(bytes.Length, MaxOutputBytes))), bytes.Length > MaxOutputBytes);
    }

    private static IEnumerable<(long Number, JsonElement A, JsonElement B)> PairStepsByNumber(JsonElement a, JsonElement b)
    {
        var (stepsA, stepsB) = (a.GetItems("steps").ToList(), b.GetItems("steps").ToList());
        for (var n = 0; n < Math.Max(stepsA.Count, stepsB.Count); n++)
            yield return (n + 1, stepsA.ElementAtOrDefault(n), stepsB.ElementAtOrDefault(n));
    }
}
