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
    // Limits the number of requests. Each paused run is fetched, because the list does not show whether it is asking a question.
    private const int MaxSessionsFetched = 50;

    /// <summary>Returns one line per waiting run, including the command that answers its question.</summary>
    internal static async Task<IReadOnlyList<string>> DescribePendingQuestionsAsync(ApiCommandContext call, long? onlyRunId)
    {
        if (onlyRunId is { } runId) return await DescribeQuestionAsync(call, runId) is { } question ? [question] : [];
        var paused = await RunListCommand.GetBriefPageAsync(call, new() { State = "paused", Limit = 200 });
        // A run that paused after a failure asks a question only for a manual rollback, which is rare.
        var candidates = paused.Items.OrderBy(run => run.Reason.Length > 0).ToList();
        List<string> lines = [];
        foreach (var id in candidates.Take(MaxSessionsFetched).Select(run => run.SessionId))
            if (await DescribeQuestionAsync(call, id) is { } line) lines.Add(line);
        if (candidates.Count > MaxSessionsFetched) lines.Add($"more runs may be waiting for an answer: {CliExecutable.Name} run list --state paused");
        return lines;
    }

    private static async Task<string?> DescribeQuestionAsync(ApiCommandContext call, long id)
    {
        try
        {
            var session = await BriefResponseReader.GetRunAsync(call, id);
            return RunAnswerCommand.FindStepAwaitingAnswer(session) is not { } step
                ? null
                : $"run {id} is waiting for an answer at {(step.Label.Length > 0 ? step.Label : $"step {step.StepNumber} {step.Name}")}: {CliExecutable.Name} run show {id}, "
                    + $"then {RunAnswerCommand.FormatAnswerCommand(session, step)}";
        }
        catch (CliFailureException e) when (e.Code is not null)
        {
            // A service account can list runs that it cannot open.
            return null;
        }
    }
}
