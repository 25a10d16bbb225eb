using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Loading;

/// <summary>Warns about looped scripts with a shebang, in which a line can fail without failing its item.</summary>
internal static class LoopScriptWarnings
{
    private const string Message =
        "Only the last line of this script decides whether an item fails. Start it with `set -e`, or make each line one of the loop's `steps`.";

    public static IEnumerable<RunbookProblem> Find(RawNode? node, string path = "", bool isInLoop = false)
    {
        if (node is not RawMap map)
            yield break;

        isInLoop |= map[StepLoop.Field] is not null;
        if (isInLoop && map["command"] is RawScalar script && CanHideFailure(script.Text))
            yield return new(script.Mark.Line, script.Mark.Column, path + "command", Message);
        var nested =
            from field in map.Fields
            where field is { Name: "prechecks" or StepWave.Field or "postchecks", Value: RawList }
            from step in ((RawList)field.Value).Items.Index()
            select Find(step.Item, $"{path}{field.Name}[{step.Index}].", isInLoop);
        foreach (var warning in nested.SelectMany(warnings => warnings))
            yield return warning;
    }

    private static bool CanHideFailure(string script)
    {
        if (ShebangInterpreter.FromScript(script) is null)
            return false;
        var lines = script.Replace("\\\n", " ", StringComparison.Ordinal)
            .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (lines.Any(line => line.Split(' ') is ["set" or ['#', '!', ..], .. var options] && options.Any(IsStopOption)))
            return false;
        // The lines of a here-document or of a quoted text are not commands.
        return lines.Where(line => line[0] != '#').SkipLast(1).Any(EndsCommand)
            && CommandAnalyzer.Analyze(new StepCommand { Argv = [script], Shell = true }).Commands.Count > 1;
    }

    private static bool IsStopOption(string word) =>
        word is "errexit" || (word is ['-', not '-', ..] && word.Contains('e', StringComparison.Ordinal));

    /// <summary>A line whose failure is passed on or handled hides nothing, and neither does the syntax of a branch.</summary>
    private static bool EndsCommand(string line) =>
        line[^1] is not ('&' or '|') && !line.Contains("||", StringComparison.Ordinal)
        && line.Split(' ', ';')[0] is not ("if" or "then" or "else" or "elif" or "fi" or "case" or "esac" or "do" or "done" or "set");
}
