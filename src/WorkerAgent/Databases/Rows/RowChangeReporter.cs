using System.Security.Cryptography;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>Reports changed rows. Values go only to the step's restricted result. Its output and evidence get counts and keyed hashes.</summary>
internal sealed class RowChangeReporter(DatabaseStepContext context)
{
    private const string GeneratedLabel = "(generated)";

    private readonly StepExecution _step = context.Invocation.Step;

    // Without a key, anyone who sees a hash could test guesses of the values.
    private readonly ReadOnlyMemory<byte> _key = context.Invocation.Step.ShellStateKey is { IsEmpty: false } key
        ? key
        : throw new StepStartException(StepReason.CredentialError, "the server has no encryption key for previewing and saving rows");

    internal static string FormatCount(long rows) => rows == 1 ? "1 row" : $"{rows} rows";

    internal static string FormatCounts(IEnumerable<TableChange> changes) => string.Concat(
        changes.SelectMany(SplitByAction).Select(part => $"{part.Verb} {part.Change.Table.Name}: {FormatSize(part.Change)}\n"));

    internal static IEnumerable<string> ListResults(IEnumerable<TableChange> changes) =>
        changes.SelectMany(SplitByAction).Select(part => $"{part.Participle} {FormatCount(part.Change.Rows.Count)} of {part.Change.Table.Name}");

    internal static string FormatConflicts(IEnumerable<TableChange> conflicts) =>
        $"{string.Join(", ", conflicts.Select(conflict => $"{FormatCount(conflict.Rows.Count)} of {conflict.Table.Name}"))} changed after the step";

    internal string ComputeHash(string text) => Convert.ToHexStringLower(HMACSHA256.HashData(_key.Span, Encoding.UTF8.GetBytes(text)));

    /// <summary>Shows a preview, and returns its result with the value that approvals are bound to.</summary>
    /// <param name="computeDigest">Returns the digest of the effect and of the given output.</param>
    /// <param name="notes">Further lines, which follow from the effect and are therefore not part of the digest.</param>
    internal async Task<StepExecutionResult> CompletePreviewAsync(
        List<TableChange> changes, List<TableChange> conflicts, List<string> warnings, Func<string, string> computeDigest, params List<string> notes)
    {
        // The preview that is repeated before the step must not take the place of the step's own result.
        if (!_step.IsPreview)
        {
            if (!await TryWriteRowsAsync(changes, conflicts))
                throw RowChangeException.ForTooManyBytes();
            warnings.ForEach(context.Results.AddMessage);
            notes.ForEach(context.Results.AddMessage);
        }

        var text = (changes.Count == 0 ? "no changes\n" : FormatCounts(changes)) + string.Concat(warnings.Select(warning => warning + "\n"));
        var shown = await context.Invocation.WriteOutputAsync(text + string.Concat(notes.Select(note => note + "\n")));
        var tables = changes.SelectMany(change => new[] { change.Table.Name, change.Table.Root }).Select(RowTable.RemoveSchema);
        var effect = SqlEffect.Format(computeDigest(text), changes.Sum(change => change.Rows.Count), tables);
        return new()
        {
            Outcome = StepOutcome.Succeeded,
            ExitCode = 0,
            Outputs = [new(_step.Planned!.Outputs.Single().Name, effect)],
            StdoutTail = shown[..Math.Min(shown.Length, SandboxStepExecutor.ResultTailCharacters)],
        };
    }

    /// <summary>Adds the counts and values to the result. Returns false if they do not fit.</summary>
    internal async Task<bool> TryWriteRowsAsync(IReadOnlyList<TableChange> changes, IEnumerable<TableChange> conflicts)
    {
        context.Results.StartTable(
            "Changed rows", [new("table", "text"), new("deleted", "number"), new("updated", "number"), new("inserted", "number")], isSummary: true);
        foreach (var change in changes)
            await context.Results.TryAddRowAsync([change.Table.Name, $"{change.Deleted}", $"{change.Updated}", $"{change.Inserted}"]);
        var parts = conflicts.SelectMany(SplitByAction).Select(part => (part, IsByOthers: true))
            .Concat(changes.SelectMany(SplitByAction).Select(part => (part, IsByOthers: false)));
        foreach (var ((verb, participle, change), isByOthers) in parts)
        {
            var action = change.IsUntried ? "given, not tried" : participle;
            var title = $"{change.Table.Name}: {change.Rows.Count} {action}{(isByOthers ? " by others since" : "")}";
            if (!await TryWriteDifferenceAsync(title, new(change.Table.Name, verb, change.Rows.Count, isByOthers), change))
                return false;
        }

        return true;
    }

    internal async Task WriteQueryResultsAsync(IEnumerable<SqlResultTable> tables)
    {
        foreach (var table in _step.IsPreview ? [] : tables)
        {
            context.Results.StartTable(table.Title, table.Columns);
            foreach (var row in table.Rows.Take(context.Database.MaxResultRows))
                await context.Results.TryAddRowAsync(row);
            if (table.Truncated || table.Rows.Length > context.Database.MaxResultRows)
                context.Results.MarkTruncated();
        }
    }

    internal async Task ReportEvidenceAsync(IEnumerable<TableChange> changes, UndoExemptions exemptions)
    {
        foreach (var change in changes)
        {
            var columns = exemptions.ListRestoredColumns(change.Table);
            var record = new RowChangeRecord(
                context.Database.Name, change.Table.Name, change.Deleted, change.Updated, change.Inserted,
                ComputeHash(RowChange.FormatAll(change.Rows.Select(row => row.Old), columns)),
                ComputeHash(RowChange.FormatAll(change.Rows.Select(row => row.New), columns)));
            await context.Invocation.Pump.ReportEvidenceAsync(new(0, RowChangeRecord.ChunkType, "") { RowChange = record });
        }
    }

    private static string FormatSize(TableChange change) => (change.IsUntried ? "up to " : "") + FormatCount(change.Rows.Count);

    private static IEnumerable<(string Verb, string Participle, TableChange Change)> SplitByAction(TableChange change) => change.Rows
        .GroupBy(row => row.New is null ? (Order: 0, Verb: "delete", Participle: "deleted")
            : row.IsUpdate ? (Order: 1, Verb: "update", Participle: "updated")
            : (Order: 2, Verb: "insert", Participle: "inserted"))
        .OrderBy(group => group.Key.Order)
        .Select(group => (group.Key.Verb, group.Key.Participle, change with { Rows = [.. group] }));

    private async Task<bool> TryWriteDifferenceAsync(string title, SqlRowChange heading, TableChange change)
    {
        var table = change.Table;
        var key = table.FindPositions(table.Key);
        var changed = table.Positions.Where(column => change.Rows.Any(row => row.HasChanged(column)));
        // Without a key, the other columns identify the row, and come last.
        var columns = key.Order().Union(changed).Union(table.Positions.Where(change.IsIdentifying)).ToList();
        var names = columns.Select(column =>
            table.Columns[column].Name + (change.Rows.Any(row => RowChange.IsGenerated(row.New?[column])) ? " " + GeneratedLabel : ""));
        context.Results.StartTable(title, names.Prepend("±").Select(name => new SqlResultColumn(name, "text")), heading);
        var ordered = change.Rows.Select(row => (Row: row, Key: RowChange.Format(row.Old ?? row.New, key)))
            .OrderBy(entry => entry.Key.Length).ThenBy(entry => entry.Key, StringComparer.Ordinal);
        using var masker = new RowSecretMasker(table);
        foreach (var row in ordered.Select(entry => masker.Apply(entry.Row, columns)))
        {
            if (!await TryAddAsync("-", row.Old) || !await TryAddAsync("+", row.New))
                return false;
        }

        return true;

        async ValueTask<bool> TryAddAsync(string sign, string?[]? values) => values is null || await context.Results.TryAddRowAsync(
            [sign, .. columns.Select(column => values[column] == RowChange.Generated ? GeneratedLabel : values[column]?.TrimStart('\0'))]);
    }
}
