using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.CommandAnalysis.Sql;

/// <summary>
/// Applies <see cref="ReadOnlySqlArguments"/> to every database client call in a command. Words are replaced at their parsed positions,
/// and the result is parsed again to confirm that no call was missed and that nothing else changed.
/// </summary>
internal static class SqlClientCommandEditor
{
    private const int MaxDepth = 12;

    /// <summary>Returns the database client calls as they are written.</summary>
    public static List<AnalyzedCommand> FindCalls(StepCommand command) => [.. CommandAnalyzer.Analyze(command).Commands.Where(IsClientCall)];

    /// <summary>Returns the restricted command, or null if any call cannot be restricted.</summary>
    public static StepCommand? TryRestrict(StepCommand command)
    {
        var written = CommandAnalyzer.Analyze(command);
        if (!written.Commands.Any(IsClientCall))
            return command;
        if (!IsAllSqlVisible(command, written))
            return null;
        var edited = command with { Argv = command.Shell ? [EditStepScript(command.Argv[0])] : EditArguments(command.Argv) };
        var result = CommandAnalyzer.Analyze(edited);
        return result.Opaque.SequenceEqual(written.Opaque) && result.Commands.Count == written.Commands.Count
            && written.Commands.Zip(result.Commands).All(pair => IsRestrictedForm(pair.First, pair.Second)) ? edited : null;
    }

    private static bool IsClientCall(AnalyzedCommand command) => SqlClientAnalyzer.FindByProgram(command.Program) is not null;

    /// <summary>Returns false if a variable supplies SQL or the option for it, or if the client would find other SQL than the edit does.</summary>
    private static bool IsAllSqlVisible(StepCommand command, CommandAnalysisResult written)
    {
        static string GetSql(AnalyzedCommand call) => string.Join('\0',
            SqlArgumentExtractor.FindSqlTexts(call.Program, call.Arguments).Select(sql => sql.Dynamic ? "\0" : sql.Text).Prepend(call.Program));

        // sqlite3 is restricted by an option, whatever its SQL is.
        static bool HasEditableSql(AnalyzedCommand call) => IsClientCall(call) && call.Program != "sqlite3";

        var calls = written.Commands.Where(HasEditableSql).ToList();
        var visible = calls.Select(GetSql).ToHashSet(StringComparer.Ordinal);
        return !calls.Exists(call => SqlArgumentExtractor.FindSqlTexts(call.Program, call.Arguments).Exists(sql => sql.Dynamic))
            && CommandAnalyzer.Analyze(command, isOnHosts: false).Commands.Where(HasEditableSql).All(call => visible.Contains(GetSql(call))
                && SqlClientAnalyzer.FindByProgram(call.Program)!.RunsExactly(
                    call.Arguments, SqlArgumentExtractor.FindSqlTexts(call.Program, call.Arguments)));
    }

    private static bool IsRestrictedForm(AnalyzedCommand original, AnalyzedCommand edited) => original.Path == edited.Path
        && (IsClientCall(original) ? ReadOnlySqlArguments.Restrict(original.Program, original.Arguments).SequenceEqual(edited.Arguments)
            : original.Arguments.SequenceEqual(edited.Arguments) || CommandAnalyzer.IsShell(original.Program)
                || NestedCommandFinder.FindNestedCommands(original.Program, original.Arguments).Any());

    private static string EditStepScript(string script) =>
        EditScript(script, ShellScriptParser.SupportsBashSyntax(ShebangInterpreter.FromScript(script)?.Program), depth: 0);

    private static string EditScript(string script, bool isBash, int depth)
    {
        var text = new StringBuilder();
        var copied = 0;
        foreach (var edit in ShellScriptParser.Parse(script, isBash).Commands.SelectMany(c => PlanEdits(c.Words, depth)).OrderBy(e => e.Start))
        {
            // Escapes in backquotes shift the positions. The final check notices the missing edit.
            if (edit.Start < copied)
                continue;
            text.Append(script, copied, edit.Start - copied).Append(edit.Length == 0 ? " " : "").Append(ShellQuoting.Quote(edit.Text));
            copied = edit.Start + edit.Length;
        }

        return text.Append(script, copied, script.Length - copied).ToString();
    }

    private static ImmutableArray<string> EditArguments(ImmutableArray<string> argv)
    {
        var edited = argv.ToList();
        List<ShellWord> words = [.. argv.Select((text, index) => new ShellWord(text) { Source = new(index, 1) })];
        foreach (var edit in PlanEdits(words, depth: 0).OrderBy(e => e.Start).Reverse())
        {
            edited.RemoveRange(edit.Start, edit.Length);
            edited.Insert(edit.Start, edit.Text);
        }

        return [.. edited];
    }

    private static IEnumerable<WordEdit> PlanEdits(IReadOnlyList<ShellWord> words, int depth)
    {
        if (words is not [{ Dynamic: false, Source: { } source } first, ..] || depth > MaxDepth)
            return [];
        var program = NestedCommandFinder.GetProgramName(first.Text);
        List<ShellWord> arguments = [.. words.Skip(1)];
        if (SqlClientAnalyzer.FindByProgram(program) is not null)
            return CompareArguments(source, arguments, ReadOnlySqlArguments.Restrict(program, arguments));
        if (!CommandAnalyzer.IsShell(program))
            return NestedCommandFinder.FindNestedCommands(program, arguments).SelectMany(inner => PlanEdits(inner, depth + 1));
        return arguments.Find(word => word.Dynamic || !word.Text.StartsWith('-')) is { Dynamic: false, Source: { } place } script
            && EditScript(script.Text, ShellScriptParser.SupportsBashSyntax(program), depth + 1) is var text && text != script.Text
            ? [new WordEdit(place.Start, place.Length, text)]
            : [];
    }

    private static IEnumerable<WordEdit> CompareArguments(ShellWordSource program, List<ShellWord> original, List<ShellWord> restricted)
    {
        var end = program.Start + program.Length;
        var next = 0;
        foreach (var word in restricted)
        {
            if (next == original.Count || word.Source != original[next].Source || (word.Source is null && word != original[next]))
            {
                yield return new WordEdit(end, 0, word.Text);
                continue;
            }

            var isChanged = word.Text != original[next++].Text;
            if (word.Source is not { } source)
                continue;
            if (isChanged)
                yield return new WordEdit(source.Start, source.Length, word.Text);
            end = source.Start + source.Length;
        }
    }

    /// <summary>Replaces a word or, if the length is zero, inserts one.</summary>
    private sealed record WordEdit(int Start, int Length, string Text);
}
