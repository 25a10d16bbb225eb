using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.Policy.Rules;

/// <summary>Explains a read that is denied only because one of its arguments is computed at run time.</summary>
internal static class ComputedArgumentExplainer
{
    private const int MaxNameLength = 40;

    /// <summary>Returns the cause and the fix, or null if the allow list would not accept the command with plain values either.</summary>
    public static string? Explain(AnalyzedCommand command, PolicyQuestion question, CommandAnalysisResult facts, PolicyData data)
    {
        if (command.AppearsReadOnly || !command.Arguments.Any(word => word.Dynamic) || !IsReadOnly(command.Program, command.Arguments.Select(Fill))
            || !data.AllowList.Any(e => CommandRuleMatcher.IsAllowedIgnoringHosts(data, e, question, command with { AppearsReadOnly = true })))
            return null;
        // A variable that is missing from a variant has a known value, so it is not the cause.
        var unknown = facts.Commands.FirstOrDefault(other => other.IsVariant && other.Program == command.Program
            && other.Arguments.Count == command.Arguments.Count)?.Arguments ?? command.Arguments;
        var candidates = command.Arguments.Where((word, i) => word.Dynamic && unknown[i].Dynamic)
            .DefaultIfEmpty(command.Arguments.First(word => word.Dynamic));
        var cause = candidates.OrderByDescending(word => word.Splits).First();
        var quotingHelps = IsReadOnly(command.Program, command.Arguments.Select(word => word with { Splits = false }));
        return cause.Source?.Expansions switch
        {
            [{ Name: { Length: <= MaxNameLength } name }, ..] =>
                $"Cavra cannot tell what `${name}` contains. {(quotingHelps ? "Put it in double quotes, set" : "Set")} it first, or write the value.",
            [_, ..] => "Cavra cannot tell what a command substitution in it prints. "
                + (quotingHelps ? "Put it in double quotes, or write the value." : "Write the value."),
            [] when cause.Text is ['*' or '?' or '[', ..] => "A file name pattern in it could match an option. Put ./ before the pattern.",
            [] => "The shell would expand a pattern or braces in it. Put the argument in single quotes.",
            null => "Cavra cannot tell which arguments it receives at run time. Write the values.",
        };
    }

    private static ShellWord Fill(ShellWord word) => word.Dynamic ? new ShellWord(word.KnownStart + "1") : word;

    private static bool IsReadOnly(string program, IEnumerable<ShellWord> arguments) =>
        ReadOnlyCommandCatalog.AppearsReadOnly(program, [.. arguments], out _);
}
