using System.CommandLine.Parsing;
using System.Text.RegularExpressions;

namespace Cavra.Actors.Cli.Tests.Terminal;

/// <summary>Verifies that every command in the documentation parses, so that a copied command does not fail with a missing option.</summary>
public sealed partial class DocumentedCommandTests
{
    // Commands that the `cavra` script handles itself.
    private static readonly string[] ScriptCommands = ["test", "bench", "simulate", "package", "--help"];

    [Fact]
    public void Parse_EveryDocumentedCommand_HasNoErrors()
    {
        var root = CliApplication.CreateRootCommand(CliContext.ForCurrentProcess());
        var commandCount = 0;
        var errors = new List<string>();
        foreach (var page in Directory.EnumerateFiles(Path.Combine(AppContext.BaseDirectory, "Pages"), "*.md", SearchOption.AllDirectories))
        {
            foreach (var command in ExtractCommands(page).Distinct(StringComparer.Ordinal))
            {
                commandCount++;
                // Replace placeholders with a number so that numeric arguments parse.
                var arguments = CommandLineParser
                    .SplitCommandLine(command)
                    .Skip(1)
                    .Select(w => w is "ID" or "RUN" or "$RUN" or "N" ? "1" : w)
                    .ToArray();
                var result = CliApplication.Parse(root, arguments);
                var isNameOnly = arguments.Length > 0 && result.Tokens.All(t => t.Type == TokenType.Command) && result.UnmatchedTokens.Count == 0;
                if (!isNameOnly) errors.AddRange(result.Errors.Select(e => $"{Path.GetFileName(page)}: {command}: {e.Message}"));
            }
        }

        errors.ShouldBeEmpty();
        commandCount.ShouldBeGreaterThan(60);
    }

    private static IEnumerable<string> ExtractCommands(string page)
    {
        var inBlock = false;
        foreach (var line in File.ReadLines(page))
        {
            if (line.StartsWith("```", StringComparison.Ordinal))
                inBlock = !inBlock;
            var texts =
                inBlock || line.StartsWith("    ", StringComparison.Ordinal) ? [line] : InlineCodeRegex().Matches(line).Select(m => m.Groups["text"].Value);
            foreach (var command in texts.SelectMany(t => CommandRegex().Matches(t)).Select(m => m.Groups["command"].Value.Trim()))
                if (!ScriptCommands.Contains(command.Split(' ') is [_, var verb, ..] ? verb : "--help", StringComparer.Ordinal)) yield return command;
        }
    }

    [GeneratedRegex("`(?<text>[^`]+)`", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex InlineCodeRegex();

    // Matches a command at the start of the text or after a pipe, up to the first shell operator or comment.
    [GeneratedRegex("""(^|\| )\s*(?<command>(\./)?cavra( ("[^"]*"|[^\s"|;&<>#]+))*)""", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex CommandRegex();
}
