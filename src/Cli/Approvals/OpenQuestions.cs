using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>Runs that ask people a question: who looks for what waits for people looks among the approvals.</summary>
internal static class OpenQuestions
{
    // Each is read whole, because lists do not tell whether the rollback of a step asks.
    private const int Most = 20;

    /// <summary>A line for each, with the command that answers it.</summary>
    internal static async Task<IReadOnlyList<string>> FindAsync(ApiCall call)
    {
        var paused = await call.Api.GetAsync("/api/v1/executions?state=paused&limit=200", call.Stop);
        var asking = paused.Items("items").Where(run => run.Items("steps").Any(s => IsQuestion(s.At("ask")) || IsQuestion(s.At("rollback.ask")))).ToList();
        List<string> lines = [];
        foreach (var run in asking.Take(Most))
        {
            var session = await call.Api.GetAsync(RunCommands.Path(run.Number("session_id") ?? 0), call.Stop);
            if (RunAnswer.OpenQuestion(session) is not { } step) continue;
            var id = session.Text("session_id");
            lines.Add($"run {id} is waiting for an answer at step {step.Text("step_number")} {step.Text("name")}: {ThisCommand.Name} run show {id}, "
                + $"then {RunAnswer.FormatCommand(session, step)}");
        }

        if (asking.Count > Most) lines.Add($"more runs may be waiting for an answer: {ThisCommand.Name} run list --state paused");
        return lines;
    }

    private static bool IsQuestion(JsonElement ask) => ask.ValueKind == JsonValueKind.Object;
}
