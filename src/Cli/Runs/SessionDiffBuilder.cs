using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Computes the differences between two sessions. Equal values are omitted.</summary>
internal static class SessionDiffBuilder
{
    /// <summary>The maximum number of bytes of each step's output to compare.</summary>
    internal const int MaxOutputBytes = 128 << 10;

    internal static async Task<SessionDiff> CompareSessionsAsync(ApiCommandContext call, long first, long second)
    {
        var a = await call.Client.Executions[first].GetAsync(call.CancellationToken);
        var b = await call.Client.Executions[second].GetAsync(call.CancellationToken);
        return new SessionDiff(
            [first, second],
            [.. PairFacts(a, b).Where(fact => fact.A != fact.B)],
            [.. PairInputs(a.Inputs, b.Inputs).Where(input => input.A != input.B)],
            await DiffRunbookSourcesAsync(call, a, b),
            [.. PairSteps(a, b).Select(pair => new StepDiff(pair.Number, Summarize(pair.A), Summarize(pair.B))).Where(HasChanged)],
            await DiffStepOutputsAsync(call, a, b));
    }

    private static ValueDiff[] PairFacts(SessionView a, SessionView b) =>
    [
        new("runbook_id", a.RunbookId, b.RunbookId),
        new("runbook_version", a.RunbookVersion.ToText(), b.RunbookVersion.ToText()),
        new("state", a.State, b.State),
        new("reason", a.Reason, b.Reason),
        new("environment_profile", a.EnvironmentProfile, b.EnvironmentProfile),
        new("requested_by", a.RequestedBy, b.RequestedBy),
        new("worker_id", a.WorkerId, b.WorkerId),
    ];

    private static IEnumerable<ValueDiff> PairInputs(ApiValue a, ApiValue b) =>
        a.Properties.Keys.Union(b.Properties.Keys, StringComparer.Ordinal).Select(name => new ValueDiff(name, a[name].Text, b[name].Text));

    private static async Task<string> DiffRunbookSourcesAsync(ApiCommandContext call, SessionView a, SessionView b)
    {
        if (a.RunbookId != b.RunbookId || a.RunbookVersion == b.RunbookVersion) return "";
        return UnifiedDiffFormatter.FormatDiff(await GetRunbookSourceAsync(a), await GetRunbookSourceAsync(b));

        async Task<string> GetRunbookSourceAsync(SessionView session) =>
            (await call.Client.Runbooks[session.RunbookId].GetAsync(new() { Version = session.RunbookVersion }, call.CancellationToken)).Source;
    }

    private static ComparedStep Summarize(StepView step) => new(step.Name, step.State, step.ExitCode, step.ExecutionMs);

    private static bool HasChanged(StepDiff step) =>
        step.A.Name != step.B.Name || step.A.State != step.B.State || step.A.ExitCode != step.B.ExitCode
            || !AreDurationsSimilar(step.A.ExecutionMs, step.B.ExecutionMs);

    /// <summary>Returns whether two durations in milliseconds differ by less than 25% or by less than one second.</summary>
    private static bool AreDurationsSimilar(long? a, long? b) =>
        a == b || (a is { } x && b is { } y && Math.Abs(x - y) < Math.Max(1000, Math.Max(x, y) / 4));

    private static async Task<List<OutputDiff>> DiffStepOutputsAsync(ApiCommandContext call, SessionView a, SessionView b)
    {
        List<OutputDiff> outputs = [];
        foreach (var (number, stepA, stepB) in PairSteps(a, b))
        {
            var (outputA, isTruncatedA) = await GetStepOutputAsync(call, a, stepA, number);
            var (outputB, isTruncatedB) = await GetStepOutputAsync(call, b, stepB, number);
            if (UnifiedDiffFormatter.FormatDiff(outputA, outputB) is { Length: > 0 } difference)
                outputs.Add(new OutputDiff(number, isTruncatedA || isTruncatedB, difference));
        }

        return outputs;
    }

    private static async Task<(string Text, bool IsCut)> GetStepOutputAsync(ApiCommandContext call, SessionView session, StepView step, long number)
    {
        if (step.StartedAt is null) return ("", false);
        var bytes = await call.Client.Executions[session.SessionId].Steps[number].Output.GetAsync(
            new() { Limit = MaxOutputBytes + 1 }, call.CancellationToken);
        return (Encoding.UTF8.GetString(bytes.AsSpan(0, Math.Min(bytes.Length, MaxOutputBytes))), bytes.Length > MaxOutputBytes);
    }

    private static IEnumerable<(long Number, StepView A, StepView B)> PairSteps(SessionView a, SessionView b)
    {
        var stepsA = a.Steps;
        var stepsB = b.Steps;
        for (var n = 0; n < Math.Max(stepsA.Count, stepsB.Count); n++)
            yield return (n + 1, stepsA.ElementAtOrDefault(n) ?? StepView.Empty, stepsB.ElementAtOrDefault(n) ?? StepView.Empty);
    }
}
