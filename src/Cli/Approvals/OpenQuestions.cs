using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>
/// Finds runs that are waiting for an answer to a question. They are listed with approvals, because users look there for anything that
/// needs a person.
/// </summary>
internal static class OpenQuestions
{
    // Limits the number of requests. Each run is fetched in full, because the list does not show whether a step's rollback is asking a
    // question.
    private const int Most = 20;

    /// <summary>Returns one line per waiting run, including the command that answers its question.</summary>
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
