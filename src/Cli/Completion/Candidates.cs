using System.CommandLine;
using System.CommandLine.Completions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Completion;

/// <summary>Computes shell completions from the same command tree that parses the command line.</summary>
internal static class Candidates
{
    /// <summary>Returns the completions for the word at the cursor, with their descriptions.</summary>
    /// <param name="words">The words typed after <c>cavra</c>. The last word is the one at the cursor and may be empty.</param>
    internal static async Task<IEnumerable<(string Word, string About)>> Of(CliContext context, IReadOnlyList<string> words, CancellationToken stop)
    {
        // The words after `--` are a command to run on a host, so they are not completed.
        if (words.Contains("--")) return [];
        var (before, begun, joined) = Split(words);
        var root = CommandLine.Root(context);
        var parsed = CommandLine.Parse(root, before);
        if (parsed.UnmatchedTokens.Count > 0) return [];
        var command = parsed.CommandResult.Command;
        var options = command.Options.Union(root.Options.Where(o => o.Recursive)).Where(o => !o.Hidden).ToList();
        var valued = options.Find(o => TakesValue(o) && before.Count > 0 && (o.Name == before[^1] || o.Aliases.Contains(before[^1])));
        var argument = command.Arguments.FirstOrDefault(a => (parsed.GetResult(a)?.Tokens.Count ?? 0) < a.Arity.MaximumNumberOfValues);
        var found =
            valued is not null ? await Values(valued, valued.CompletionSources)
            : begun.StartsWith('-') ? options.Where(IsFree).Select(Told)
            : command.Subcommands.Any(c => !c.Hidden) ? command.Subcommands.Where(c => !c.Hidden).Select(Told)
            : argument is not null ? await Values(argument, argument.CompletionSources)
            : options.Where(IsFree).Select(Told);
        return found
            // Skip candidates that need quoting, because the shell would interpret their special characters.
            .Where(f => f.Word.StartsWith(begun, StringComparison.Ordinal) && ShellQuoting.Quote(f.Word) == f.Word)
            .Select(f => (joined + f.Word, f.About));

        bool IsFree(Option option) => parsed.GetResult(option) is null or { Implicit: true } || option.Arity.MaximumNumberOfValues > 1;

        async Task<IEnumerable<(string Word, string About)>> Values(Symbol of, List<Func<CompletionContext, IEnumerable<CompletionItem>>> known) =>
            known.Count > 0
                ? known.SelectMany(source => source(parsed.GetCompletionContext())).Select(value => (value.Label, ""))
                : await KnownNames.Of(context, parsed, of, begun, stop);
    }

    private static (string Word, string About) Told(Symbol symbol) => (symbol.Name, GroupedHelpAction.GetSummary(symbol));

    private static bool TakesValue(Option option) => option.ValueType != typeof(bool) && option.Arity.MaximumNumberOfValues > 0;

    /// <summary>
    /// Separates the word at the cursor from the preceding words. For <c>--option=value</c>, the word at the cursor is the value.
    /// </summary>
    private static (IReadOnlyList<string> Before, string Begun, string Joined) Split(IReadOnlyList<string> words)
    {
        var (before, begun) = (words.SkipLast(1).ToList(), words.Count > 0 ? words[^1] : "");
        var sign = begun.StartsWith("--", StringComparison.Ordinal) ? begun.IndexOf('=', StringComparison.Ordinal) : -1;
        return sign < 0 ? (before, begun, "") : ([.. before, begun[..sign]], begun[(sign + 1)..], begun[..(sign + 1)]);
    }
}
