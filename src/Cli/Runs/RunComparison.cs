using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Computes the differences between two sessions. Equal values are omitted.</summary>
internal static class RunComparison
{
    /// <summary>The maximum number of bytes of each step's output to compare.</summary>
    internal const int MostOutput = 128 << 10;

    private static readonly string[] Facts = ["runbook_id", "runbook_version", "state", "reason", "environment_profile", "requested_by", "worker_id"];

    internal static async Task<JsonElement> Read(ApiCall call, long first, long second)
    {
        var a = await call.Api.GetAsync(RunCommands.Path(first), call.Stop);
        var b = await call.Api.GetAsync(RunCommands.Path(second), call.Stop);
        var difference = new JsonObject
        {
            ["runs"] = new JsonArray(first, second),
            ["facts"] = Differences(Facts.Select(name => (name, a.Text(name), b.Text(name)))),
            ["inputs"] = Differences(InputNames(a, b).Select(name => (name, Input(a, name), Input(b, name)))),
            ["source"] = await Source(call, a, b),
            ["steps"] = Steps(a, b),
            ["outputs"] = await Outputs(call, a, b),
        };
        return difference.Element();
    }

    private static JsonArray Differences(IEnumerable<(string Name, string A, string B)> values) =>
        new([.. values.Where(v => v.A != v.B).Select(v => new JsonObject { ["name"] = v.Name, ["a"] = v.A, ["b"] = v.B })]);

    private static IEnumerable<string> InputNames(JsonElement a, JsonElement b) =>
        new[] { a, b }
            .Select(run => run.At("inputs"))
            .Where(inputs => inputs.ValueKind == JsonValueKind.Object)
            .SelectMany(inputs => inputs.EnumerateObject().Select(i => i.Name))
            .Distinct(StringComparer.Ordinal);

    // Look up the property directly instead of by dotted path, because an input name may contain a dot.
    private static string Input(JsonElement run, string name) =>
        run.At("inputs") is { ValueKind: JsonValueKind.Object } inputs && inputs.TryGetProperty(name, out var value) ? JsonRead.Shown(value) : "";

    private static async Task<string> Source(ApiCall call, JsonElement a, JsonElement b)
    {
        if (a.Text("runbook_id") != b.Text("runbook_id") || a.Text("runbook_version") == b.Text("runbook_version")) return "";
        return UnifiedDiff.Of(await Text(a), await Text(b));

        async Task<string> Text(JsonElement run) =>
            (await call.Api.GetAsync(
                $"/api/v1/runbooks/{Uri.EscapeDataString(run.Text("runbook_id"))}?version={run.Text("runbook_version")}", call.Stop)).Text("source");
    }

    private static JsonArray Steps(JsonElement a, JsonElement b)
    {
        var steps = new JsonArray();
        foreach (var (number, one, other) in Pairs(a, b))
        {
            if (one.Text("name") == other.Text("name") && one.Text("state") == other.Text("state") && one.Text("exit_code") == other.Text("exit_code")
                && IsAbout(one.Number("execution_ms"), other.Number("execution_ms"))) continue;
            steps.Add((JsonNode)new JsonObject { ["step_number"] = number, ["a"] = Side(one), ["b"] = Side(other) });
        }

        return steps;
    }

    private static JsonObject Side(JsonElement step) => new()
    {
        ["name"] = step.Text("name"),
        ["state"] = step.Text("state"),
        ["exit_code"] = step.Number("exit_code"),
        ["execution_ms"] = step.Number("execution_ms"),
    };

    /// <summary>Returns whether two durations in milliseconds differ by less than 25% or by less than one second.</summary>
    private static bool IsAbout(long? a, long? b) => a == b || (a is { } x && b is { } y && Math.Abs(x - y) < Math.Max(1000, Math.Max(x, y) / 4));

    private static async Task<JsonArray> Outputs(ApiCall call, JsonElement a, JsonElement b)
    {
        var outputs = new JsonArray();
        foreach (var (number, one, other) in Pairs(a, b))
        {
            var (before, isCut) = await Output(call, a, one, number);
            var (after, isOtherCut) = await Output(call, b, other, number);
            if (UnifiedDiff.Of(before, after) is { Length: > 0 } difference)
                outputs.Add((JsonNode)new JsonObject { ["step_number"] = number, ["cut"] = isCut || isOtherCut, ["difference"] = difference });
        }

        return outputs;
    }

    private static async Task<(string Text, bool IsCut)> Output(ApiCall call, JsonElement run, JsonElement step, long number)
    {
        if (step.Text("started_at").Length == 0) return ("", false);
        var path = RunCommands.Path(run.Number("session_id") ?? 0, $"/steps/{number}/output?limit={MostOutput + 1}");
        var bytes = await call.Api.BytesAsync(path, call.Stop);
        return (Encoding.UTF8.GetString(bytes.AsSpan(0, Math.Min(bytes.Length, MostOutput))), bytes.Length > MostOutput);
    }

    private static IEnumerable<(long Number, JsonElement A, JsonElement B)> Pairs(JsonElement a, JsonElement b)
    {
        var (one, other) = (a.Items("steps").ToList(), b.Items("steps").ToList());
        for (var n = 0; n < Math.Max(one.Count, other.Count); n++) yield return (n + 1, one.ElementAtOrDefault(n), other.ElementAtOrDefault(n));
    }
}
