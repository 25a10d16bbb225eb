using System.CommandLine;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Completion;

/// <summary>
/// Implements <c>cavra completion</c>, which prints shell scripts that call the hidden <c>words</c> subcommand each time the user presses
/// Tab.
/// </summary>
internal static class CompletionCommand
{
    internal static Command Create(CliContext context)
    {
        var shell = new Argument<string>("SHELL") { Description = "Shell to generate the script for: bash, zsh or fish" };
        shell.AcceptOnlyFromAmong("bash", "zsh", "fish");
        var command = new Command("completion", "Generate shell completion scripts") { shell, CreateWordsCommand(context) };
        command.SetAction(parsed => context.Out.Write(LoadScript(parsed.GetRequiredValue(shell))));
        return command;
    }

    private static Command CreateWordsCommand(CliContext context)
    {
        var words = new Argument<string[]>("WORD")
        {
            Description = "Command-line words after `cavra`, up to and including the word at the cursor",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var command = new Command("words", "Print completion candidates and their descriptions, separated by a tab") { words };
        command.Hidden = true;
        command.SetAction(async (parsed, cancellationToken) =>
        {
            foreach (var (word, description) in await ShellCompletionProvider.GetCompletionsAsync(
                context, parsed.GetValue(words) ?? [], cancellationToken))
                await context.Out.WriteLineAsync($"{word}\t{TerminalTextEscaper.EscapeLine(description)}");
            return ExitCodes.Ok;
        });
        return command;
    }

    private static string LoadScript(string shell)
    {
        using var stream = typeof(CompletionCommand).Assembly.GetManifestResourceStream("completion/cavra." + shell)!;
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}
