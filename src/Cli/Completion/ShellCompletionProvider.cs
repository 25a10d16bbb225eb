using System.CommandLine;
using System.CommandLine.Completions;
using Cavra.Actors.Cli.Help;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Completion;

/// <summary>Computes shell completions from the same command tree that parses the command line.</summary>
internal static class ShellCompletionProvider
{
    /// <summary>Returns the completions for the word at the cursor, with their descriptions.</summary>
    /// <param name="words">The words typed after <c>cavra</c>. The last word is the one at the cursor and may be empty.</param>
    internal static async Task<IEnumerable<(string Word, string About)>> GetCompletionsAsync(
        CliContext context, IReadOnlyList<string> words, CancellationToken cancellationToken)
    {
        // The words after `--` are a command to run on a host, so they are not completed.
        if (words.Contains("--")) return [];
        var (precedingArgs, prefix, optionPrefix) = SplitAtCursor(words);
        var root = CliApplication.CreateRootCommand(context);
        var parsed = CliApplication.Parse(root, precedingArgs);
        if (parsed.UnmatchedTokens.Count > 0) return [];
        var command = parsed.CommandResult.Command;
        var options = command.Options.Union(root.Options.Where(o => o.Recursive)).Where(o => !o.Hidden).ToList();
        var pendingOption = options.Find(
            o => AcceptsValue(o) && precedingArgs.Count > 0 && (o.Name == precedingArgs[^1] || o.Aliases.Contains(precedingArgs[^1])));
        var argument = command.Arguments.FirstOrDefault(a => (parsed.GetResult(a)?.Tokens.Count ?? 0) < a.Arity.MaximumNumberOfValues);
        var candidates =
            pendingOption is not null ? await GetValueCompletionsAsync(pendingOption, pendingOption.CompletionSources)
            : prefix.StartsWith('-') ? options.Where(CanAddOption).Select(ToCompletion)
            : command.Subcommands.Any(c => !c.Hidden) ? command.Subcommands.Where(c => !c.Hidden).Select(ToCompletion)
            : argument is not null ? await GetValueCompletionsAsync(argument, argument.CompletionSources)
            : options.Where(CanAddOption).Select(ToCompletion);
        return candidates
            // Skip candidates that need quoting, because the shell would interpret their special characters.
            .Where(f => f.Word.StartsWith(prefix, StringComparison.Ordinal) && ShellQuoting.Quote(f.Word) == f.Word)
            .Select(f => (optionPrefix + f.Word, f.About));

        bool CanAddOption(Option option) => parsed.GetResult(option) is null or { Implicit: true } || option.Arity.MaximumNumberOfValues > 1;

        async Task<IEnumerable<(string Word, string About)>> GetValueCompletionsAsync(
            Symbol symbol, List<Func<CompletionContext, IEnumerable<CompletionItem>>> sources) =>
            sources.Count > 0
                ? sources.SelectMany(source => source(parsed.GetCompletionContext())).Select(value => (value.Label, ""))
                : await ApiNameCompleter.GetCompletionsAsync(context, parsed, symbol, prefix, cancellationToken);
    }

    private static (string Word, string About) ToCompletion(Symbol symbol) => (symbol.Name, GroupedHelpAction.GetSummary(symbol));

    private static bool AcceptsValue(Option option) => option.ValueType != typeof(bool) && option.Arity.MaximumNumberOfValues > 0;

    /// <summary>
    /// Separates the word at the cursor from the preceding words. For <c>--option=value</c>, the word at the cursor is the value.
    /// </summary>
    private static (IReadOnlyList<string> Before, string Begun, string Joined) SplitAtCursor(IReadOnlyList<string> words)
    {
        var (precedingArgs, prefix) = (words.SkipLast(1).ToList(), words.Count > 0 ? words[^1] : "");
        var equalsIndex = prefix.StartsWith("--", StringComparison.Ordinal) ? prefix.IndexOf('=', StringComparison.Ordinal) : -1;
        return equalsIndex < 0
            ? (precedingArgs, prefix, "")
            : ([.. precedingArgs, prefix[..equalsIndex]], prefix[(equalsIndex + 1)..], prefix[..(equalsIndex + 1)]);
    }
}
