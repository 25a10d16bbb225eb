using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;

namespace Cavra.Actors.Cli.Parsing;

/// <summary>Finds the mistakes in a command line and describes each one once, with a suggestion if it looks like a typo.</summary>
internal static class UsageErrorFormatter
{
    /// <summary>Returns the error messages, or none if the command line is valid.</summary>
    internal static IReadOnlyList<string> GetErrors(ParseResult result)
    {
        var command = result.CommandResult.Command;
        var isUnknownHelpTopic = result.CommandResult.Parent is null && result.UnmatchedTokens is [[not '-', ..], ..];
        if (result.Action is { ClearsParseErrors: true } && !isUnknownHelpTopic) return [];
        // An unknown command or option causes most of the parser's other errors, so report only the first one.
        if (command.Subcommands.Any(c => !c.Hidden) && result.UnmatchedTokens is [var word, ..] && !word.StartsWith('-'))
            return [$"unknown command '{word}' for '{FormatCommand(result)}'.{FormatSuggestion(SuggestCommand(result, word))}"];
        if (FindUnknownOption(result) is { } option) return [FormatUnknownOption(result, option)];
        if (result.UnmatchedTokens is [var extra, ..]) return [$"unexpected argument '{extra}'."];
        return [.. result.Errors.Select(error => FormatParserError(command, error.Message)).Distinct()];
    }

    internal static string FormatCommand(ParseResult result) => $"cavra {CommandPaths.GetPath(result.CommandResult)}".TrimEnd();

    /// <summary>
    /// Returns the first word before <c>--</c> that looks like an option but is not one. The parser would accept it as an argument.
    /// </summary>
    private static string? FindUnknownOption(ParseResult result)
    {
        var command = result.CommandResult.Command;
        var isOptionValue = false;
        foreach (var token in result.Tokens.TakeWhile(t => t.Type != TokenType.DoubleDash))
        {
            if (token.Type == TokenType.Argument && !isOptionValue && OptionRegex.Match(token.Value) is { Success: true } name) return name.Value;
            isOptionValue = token.Type == TokenType.Option
                && command.Options.Any(o => o.ValueType != typeof(bool) && (o.Name == token.Value || o.Aliases.Contains(token.Value)));
        }
        return null;
    }

    private static string FormatUnknownOption(ParseResult result, string option)
    {
        var command = result.CommandResult.Command;
        // The parser knows a command's options only after the command's name.
        if (command.Options.Any(o => o.Name == option || o.Aliases.Contains(option)))
            return $"option '{option}' goes after the command: {FormatCommand(result)} {option} ...";
        return $"unknown option '{option}'.{FormatSuggestion(SuggestOption(command, option))}"
            + (command.Name == "cp" && option == "-r" ? " To copy a directory, pack it with tar." : "")
            + (command.Name == "do" ? " If the option belongs to the command that you want to run, put -- before that command." : "");
    }

    private static string? SuggestOption(Command command, string name) =>
        TypoSuggester.FindClosest(name, command.Options.Where(o => !o.Hidden).SelectMany(o => o.Aliases.Prepend(o.Name)).Append("--help"));

    /// <summary>Suggests the full command if the user omitted its group, as in <c>cavra why</c>, or else the closest name.</summary>
    private static string? SuggestCommand(ParseResult result, string word)
    {
        var (prefix, commands) = (FormatCommand(result), result.CommandResult.Command.Subcommands.Where(c => !c.Hidden).ToList());
        var nested = commands.Where(c => c.Subcommands.Any(verb => verb.Name == word)).Take(3).Select(c => $"{prefix} {c.Name} {word}").ToList();
        return nested.Count > 0 ? string.Join(" or ", nested)
            : TypoSuggester.FindClosest(word, commands.Select(c => c.Name).Concat(commands.SelectMany(c => c.Aliases))) is { } name ? $"{prefix} {name}"
            : null;
    }

    private static string FormatSuggestion(string? suggestion) => suggestion is null ? "" : $" Did you mean {suggestion}?";

    /// <summary>Rewrites the parser's messages that contain .NET type names or line breaks.</summary>
    private static string FormatParserError(Command command, string message)
    {
        if (ConversionErrorRegex.Match(message) is { Success: true } conversion)
            return $"invalid value '{conversion.Groups["value"]}' for {conversion.Groups["place"]}"
                + (conversion.Groups["type"].Value.Contains("Int", StringComparison.Ordinal) ? ": expected an integer" : "");
        if (ChoiceErrorRegex.Match(message) is { Success: true } choice)
        {
            var (value, choices) = (choice.Groups["value"].Value, choice.Groups["choice"].Captures.Select(c => c.Value).ToList());
            var isEnvironment = choices.Contains("dev-flex") && value is "dev" or "staging" or "prod" && command.Options.Any(o => o.Name == "--environment");
            return $"invalid value '{value}'. Valid values: {string.Join(", ", choices)}."
                + FormatSuggestion(isEnvironment ? "--env " + value : TypoSuggester.FindClosest(value, choices));
        }
        if (message.StartsWith("Required command was not provided", StringComparison.Ordinal))
            return $"specify a subcommand: {string.Join(", ", command.Subcommands.Where(c => !c.Hidden).Select(c => c.Name))}.";
        return message.StartsWith("Required argument '", StringComparison.Ordinal) && message.Contains("for command", StringComparison.Ordinal)
            ? $"missing argument {message.Split('\'')[1]}."
            : message;
    }

    private static BoundedRegex OptionRegex => field ??= new("^--?[A-Za-z][A-Za-z0-9_-]*(?==|$)");

    private static BoundedRegex ConversionErrorRegex => field ??= new(
        "^Cannot parse argument '(?<value>.*)' for (command|option) (?<place>'.*') as expected type '(?<type>.*)'",
        RegexOptions.Singleline | RegexOptions.ExplicitCapture);

    private static BoundedRegex ChoiceErrorRegex => field ??= new(
        @"^Argument '(?<value>.*)' not recognized\. Must be one of:(\s+'(?<choice>[^']*)')+",
        RegexOptions.Singleline | RegexOptions.ExplicitCapture);
}
