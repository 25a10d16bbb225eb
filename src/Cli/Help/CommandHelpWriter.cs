using System.CommandLine;
using System.CommandLine.Help;
using Cavra.Actors.Cli.Parsing;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Help;

/// <summary>Prints the help of one command: the standard help without the shared options, their names, and examples.</summary>
internal static class CommandHelpWriter
{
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
        foreach (var symbol in command.Children.Append(command)) symbol.Description = links.ReplacePaths(symbol.Description ?? "");
        new HelpAction { MaxWidth = context.Width }.Invoke(parsed);
        if (shared.Count > 0)
        {
            context.Out.WriteLine("Shared options (described in `cavra help --all`):");
            foreach (var line in TerminalLineWrapper.WrapLine(string.Join(", ", shared.Select(o => o.Name)), context.Width - 2))
                context.Out.WriteLine("  " + line);
            context.Out.WriteLine();
        }

        if (CommandExamples.ForCommand(command, CommandPaths.GetPath(parsed.CommandResult)) is not [_, ..] examples) return;
        context.Out.WriteLine("Examples:");
        foreach (var example in examples) context.Out.WriteLine("  $ " + example);
    }
}
