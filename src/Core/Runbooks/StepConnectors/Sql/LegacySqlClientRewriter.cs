using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Sql;

/// <summary>
/// Reproduces the read-only restriction of format level 7, which commits its transactions. An SSH certificate covers the exact script, so
/// a server and a worker of different releases both need this text.
/// </summary>
internal static class LegacySqlClientRewriter
{
    private const int MaxEditAttempts = 500;
    private const int MaxAnchorLength = 40;

    /// <summary>Returns the command as level 7 restricts it, or null if that release leaves a call unrestricted.</summary>
    public static StepCommand? TryRestrict(StepCommand command)
    {
        if (SqlClientCommandEditor.TryRestrict(command) is null)
            return null;
        var needed = SqlClientCommandEditor.FindCalls(command).SelectMany(PlanEdits).ToList();
        var attempts = 0;
        foreach (var edit in needed.Distinct())
        {
            // The command parser does not report positions. Try each occurrence of the anchor text, and keep an insertion only if it
            // appears in the client's parsed arguments.
            var applied = CountAppliedEdits(command, edit);
            for (var index = command.Argv.Length - 1; index >= 0; index--)
            {
                foreach (var offset in FindAnchors(command.Argv[index], edit.Anchor).TakeWhile(_ => attempts++ < MaxEditAttempts))
                {
                    var edited = ApplyEdit(command, index, offset, edit);
                    if (CountAppliedEdits(edited, edit) is var count && count > applied)
                        (command, applied) = (edited, count);
                }
            }
        }

        return needed.CountBy(edit => edit).All(edit => CountAppliedEdits(command, edit.Key) >= edit.Value) ? command : null;
    }

    private static IEnumerable<CommandInsertion> PlanEdits(AnalyzedCommand call)
    {
        if (call.Program == "sqlite3")
            return [new CommandInsertion(call.Program, "-readonly", null)];
        var dialect = call.Program == "psql" ? SqlDialect.Postgres : SqlDialect.MySql;
        var start = dialect == SqlDialect.Postgres ? "SET TRANSACTION READ ONLY; " : "START TRANSACTION READ ONLY; ";
        var edits = SqlArgumentExtractor.FindSqlTexts(call.Program, call.Arguments)
            .Where(sql => ReadOnlySqlArguments.NeedsTransaction(sql.Text, dialect))
            .Select(sql => new CommandInsertion(call.Program, start, sql.Text)).ToList();
        // Without -q, psql prints "SET" before the rows.
        return dialect == SqlDialect.Postgres && edits.Count > 0 ? [.. edits, new CommandInsertion(call.Program, "-q", null)] : edits;
    }

    private static int CountAppliedEdits(StepCommand command, CommandInsertion edit) =>
        SqlClientCommandEditor.FindCalls(command).Where(call => call.Program == edit.Program).Sum(call =>
            edit.Sql is null
                ? call.Arguments.Take(1).Count(argument => argument.Text == edit.Text)
                : SqlArgumentExtractor.FindSqlTexts(call.Program, call.Arguments).Count(sql => sql.Text == edit.Text + edit.Sql));

    /// <summary>Returns the offsets of the anchor from last to first, so that an insertion does not shift the remaining offsets.</summary>
    private static IEnumerable<int> FindAnchors(string text, string anchor) =>
        Enumerable.Range(0, text.Length).Reverse().Where(offset => text.AsSpan(offset).StartsWith(anchor));

    private static StepCommand ApplyEdit(StepCommand command, int index, int offset, CommandInsertion edit)
    {
        var word = command.Argv[index];
        if (edit.Sql is not null)
            return command with { Argv = command.Argv.SetItem(index, word.Insert(offset, edit.Text)) };
        var end = offset + edit.Program.Length;
        if (!command.Shell && end == word.Length)
            return command with { Argv = command.Argv.Insert(index + 1, edit.Text) };
        var isQuoted = end < word.Length && word[end] is '"' or '\'';
        return command with { Argv = command.Argv.SetItem(index, word.Insert(isQuoted ? end + 1 : end, " " + edit.Text)) };
    }

    /// <summary>
    /// An edit that inserts <paramref name="Text"/> before <paramref name="Sql"/>, or as the program's first option if the SQL is null.
    /// </summary>
    private sealed record CommandInsertion(string Program, string Text, string? Sql)
    {
        /// <summary>
        /// The text to search for: the program's name, or the start of the SQL up to the first character that a script would escape.
        /// </summary>
        public string Anchor => Sql is null
            ? Program
            : new string([.. Sql.TakeWhile(c => c is not ('\'' or '"' or '\\' or '$' or '`')).Take(MaxAnchorLength)]);
    }
}
