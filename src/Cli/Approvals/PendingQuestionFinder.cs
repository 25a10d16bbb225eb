using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>
/// Finds runs that are waiting for an answer to a question. They are listed with approvals, because users look there for anything that
/// needs a person.
/// </summary>
internal static class PendingQuestionFinder
{
    // Limits the number of requests. Each run is fetched in full, because the list does not show whether a step's rollback is asking a
    // question.
    private const int MaxSessionsFetched = 20;

    /// <summary>Returns one line per waiting run, including the command that answers its question.</summary>
    internal static async Task<IReadOnlyList<string>> DescribePendingQuestionsAsync(ApiCommandContext call)
    {
        var paused = await call.Api.GetAsync("/api/v1/executions?state=paused&limit=200", call.CancellationToken);
        var candidates = paused.GetItems("items")
            .Where(run => run.GetItems("steps").Any(s => IsQuestion(s.GetByPath("ask")) || IsQuestion(s.GetByPath("rollback.ask")))).ToList();
        List<string> lines = [];
        foreach (var run in candidates.Take(MaxSessionsFetched))
        {
            var session = await call.Api.GetAsync(RunCommands.GetSessionPath(run.GetInt64OrNull("session_id") ?? 0), call.CancellationToken);
            if (RunAnswerCommand.FindStepAwaitingAnswer(session) is not { } step)
                continue;
            var id = session.GetText("session_id");
            lines.Add($"run {id} is waiting for an answer at step {step.GetText("step_number")} {step.GetText("name")}: {CliExecutable.Name} run show {id}, "
                + $"then {RunAnswerCommand.FormatAnswerCommand(session, step)}");
        }

        if (candidates.Count > MaxSessionsFetched) lines.Add($"more runs may be waiting for an answer: {CliExecutable.Name} run list --state paused");
        return lines;
    }

    private static bool IsQuestion(JsonElement ask) => ask.ValueKind == JsonValueKind.Object;
}
