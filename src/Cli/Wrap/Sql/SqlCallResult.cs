using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Wrap.Sql;

/// <summary>Fetches the results of a script's statements, and has the script print them in its own order.</summary>
/// <param name="repeatedSettings">The number of statements that each further step repeats at its start.</param>
internal sealed class SqlCallResult(CallContext context, ClientScript script, int repeatedSettings, int unreachableExitCode) : ICallResult
{
    private readonly List<ScriptEntry> _sent = [.. script.SentEntries];
    private readonly List<StatementResult> _results = [];

    public string? Damage { get; private set; }

    public string DamageAdvice => $@"To get all rows exactly, export them: {CliExecutable.Name} sql DATABASE ""\copy (QUERY) TO 'FILE' CSV""";

    private ExportDestination? Export => _sent[^1].Export;

    public async Task<int?> PrintAsync(SessionView run, string state, CallOutputView view)
    {
        if (state == "completed")
        {
            await PrintSuccessAsync(run);
            return ExitCodes.Ok;
        }

        if (state != "failed" || view is not { IsRolledBack: false, Failure: { Outcome: not "unknown" } failure, FailedStep: { } step })
            return null;
        if (failure.Reason == "exit_code")
            return await PrintFailureAsync(run, step, failure.Detail);
        if (failure.Reason != "unreachable")
            return null;
        script.Output.WriteError($"cavra: {failure.Detail}\n");
        return unreachableExitCode;
    }

    public Task ReleaseAsync() => Export?.ReleaseAsync() ?? Task.CompletedTask;

    private async Task PrintSuccessAsync(SessionView run)
    {
        if (Export is { } export)
        {
            _results.AddRange(_sent.Skip(1).Select(_ => StatementResult.Empty));
            var rest = script.Entries.Skip(PrintEntries(script.Entries, _results)).ToList();
            PrintEntries(rest, [StatementResult.Empty with { RowCount = await export.FetchAsync(run.SessionId) }]);
            return;
        }

        var last = await ReadStepsAsync(run, long.MaxValue);
        if (_results.Count != _sent.Count)
            Damage ??= "its result was not stored, or has expired";
        PrintEntries(script.Entries, _results);
        if (last is { Rest.Messages.Count: > 0 })
            context.Notify(string.Join(' ', last.Rest.Messages));
    }

    private async Task<int> PrintFailureAsync(SessionView run, long failedStep, string detail)
    {
        var failed = await ReadStepsAsync(run, failedStep);
        if (failed is null || run.Steps.Any(step => step.StepNumber == failedStep && step.IsGenerated()))
        {
            failed = new(context);
            await failed.ReadAsync(run.SessionId, failedStep);
        }

        // A check, a preview or a step that saves its rows has no results for the statements before the error.
        var skipped = Math.Max(0, (failed.FailedStatement ?? 0) - 1 - failed.Statements.Count);
        var position = (int)Math.Min(_results.Count + skipped, _sent.Count - 1);
        PrintEntries(script.Entries, [.. _results.Take(position)]);
        var exitCode = _sent[position].PrintError(failed.Rest);

        // Only Cavra can tell whether the earlier statements stay.
        if (position > 0 || !failed.Rest.Messages.Any(message => message.StartsWith("ERROR:", StringComparison.Ordinal)))
            context.Notify($"run {run.SessionId}: {detail}");
        return exitCode;
    }

    /// <summary>Reads the script's own steps up to a number, and returns the last one.</summary>
    private async Task<StepResultReader?> ReadStepsAsync(SessionView run, long lastStep)
    {
        StepResultReader? reader = null;
        foreach (var step in run.Steps.Where(step => !step.IsGenerated() && step.StepNumber <= lastStep))
        {
            var repeated = reader is null ? 0 : repeatedSettings;
            reader = new(context);
            await reader.ReadAsync(run.SessionId, step.StepNumber);
            _results.AddRange(reader.Statements.Skip(repeated));
            Damage ??= reader.Damage;
        }

        return reader;
    }

    /// <summary>Prints entries up to the first statement without a result, and returns their number.</summary>
    private static int PrintEntries(List<ScriptEntry> entries, List<StatementResult> results)
    {
        var pending = new Queue<StatementResult>(results);
        foreach (var (index, entry) in entries.Index())
        {
            if (entry.Sql is not null && pending.Count == 0)
                return index;
            entry.Print(entry.Sql is null ? StatementResult.Empty : pending.Dequeue());
        }

        return entries.Count;
    }
}
