using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Help;
using Cavra.Actors.Cli.Parsing;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Help;

/// <summary>Prints the help of one command: the standard help without the shared options, their names, and examples.</summary>
internal static class CommandHelpWriter
{
    private const int MaxInlineChoicesLength = 24;

    /// <summary>Returns whether an option is one of the connection options that every API command has.</summary>
    internal static bool IsConnectionOption(Command command, Option option) =>
        option.Name is "--context" or "--api" or "--token" or "--as" && command.Options.Any(o => o.Name == "--api");

    /// <summary>Returns whether an option is one of the format options that every command with results has.</summary>
    internal static bool IsOutputOption(Command command, Option option) =>
        option.Name is "--output" or "--json" or "--jq" && command.Options.Any(o => o.Name == "--jq");

    /// <param name="showsAll">Whether the shared options are described in full.</param>
    internal static void Write(CliContext context, ParseResult parsed, ManualLinks links, bool showsAll)
    {
        var command = parsed.CommandResult.Command;
        var shared = command.Options.Where(o => !showsAll && (IsConnectionOption(command, o) || IsOutputOption(command, o))).ToList();
        // The standard help has no layout hook, so change the definitions before it reads them.
        foreach (var option in shared) option.Hidden = true;
        foreach (var subcommand in command.Subcommands) subcommand.Description = GroupedHelpAction.GetSummary(subcommand);
        foreach (var option in command.Options) MoveLongChoicesToDescription(option);
        List<string> pages = [];
        foreach (var symbol in command.Children.Append(command)) symbol.Description = links.MovePathsTo(pages, symbol.Description ?? "");
        new HelpAction { MaxWidth = context.Width }.Invoke(parsed);
        var names = string.Join(", ", shared.Select(o => o.Name));
        if (names.Length > 0) WriteSection("Shared options (described in `cavra help --all`)", TerminalLineWrapper.WrapLine(names, context.Width - 2));
        if (pages.Count > 0) WriteSection("Manual", pages.Distinct(StringComparer.Ordinal));
        if (CommandExamples.ForCommand(command, CommandPaths.GetPath(parsed.CommandResult)) is [_, ..] examples)
            WriteSection("Examples", examples.Select(example => "$ " + example));

        void WriteSection(string heading, IEnumerable<string> lines) =>
            context.Out.WriteLine($"{heading}:\n{string.Concat(lines.Select(line => $"  {line}\n"))}");
    }

    // Next to the option's name, a long list would widen that column and be broken in the middle of a word.
    private static void MoveLongChoicesToDescription(Option option)
    {
        if (option.HelpName is not null || option.ValueType == typeof(bool)) return;
        var choices = string.Join(", ", option.GetCompletions(CompletionContext.Empty).Select(choice => choice.Label));
        if (choices.Length <= MaxInlineChoicesLength) return;
        option.HelpName = "VALUE";
        option.Description = $"{option.Description?.TrimEnd('.')}. One of: {choices}";
    }
}
