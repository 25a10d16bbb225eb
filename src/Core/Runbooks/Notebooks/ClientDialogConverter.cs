using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Pages;

namespace Cavra.Actors.Runbooks.Notebooks;

/// <summary>
/// Converts a transcript of a Redis, MySQL or PostgreSQL client into a pipeline. Blocks have no terminal, so the client receives the lines
/// that follow its prompts on standard input.
/// </summary>
internal static class ClientDialogConverter
{
    /// <summary>Returns the block's lines with each dialog replaced by one command, or null if the block has no dialog.</summary>
    public static List<string>? Convert(List<string> lines)
    {
        var (result, isConverted, shell) = (new List<string>(), false, new ShellContinuationTracker());
        for (var index = 0; index < lines.Count; index++)
        {
            var line = lines[index].TrimEnd();
            if (!shell.IsIncomplete && new ShellTranscript([line], 1).Lines is [var command] && GetPrompt(command) is { } prompt
                && ReadInput(lines, index + 1, prompt) is ({ Count: > 0 } input, var end))
            {
                // Unlike a quoted here-document, a quoted argument can contain a reference to the variable that delivers a secret.
                var arguments = input.Select(text => $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'");
                result.Add($@"{line[..^command.Length]}printf '%s\n' {string.Join(' ', arguments)} | {command.TrimStart()}");
                (index, isConverted) = (end - 1, true);
                continue;
            }

            if (shell.IsIncomplete || ShellLineClassifier.Classify(line) != ShellLineKind.Output)
                shell.ReadLine(line);
            result.Add(lines[index]);
        }

        return isConverted ? result : null;
    }

    private static BoundedRegex? GetPrompt(string command) =>
        ClientRegex.Match(NotebookPlaceholders.Replace(command, _ => "value")).Groups["client"].Value switch
        {
            "redis-cli" => RedisPromptRegex,
            "mysql" or "mariadb" => MySqlPromptRegex,
            "psql" => PostgresPromptRegex,
            _ => null,
        };

    /// <summary>Returns the lines typed at the client's prompts, and the index of the first line after the dialog.</summary>
    private static (List<string> Input, int End) ReadInput(List<string> lines, int start, BoundedRegex prompt)
    {
        var (input, index) = (new List<string>(), start);
        for (; index < lines.Count; index++)
        {
            if (prompt.Match(lines[index]) is { Success: true } match)
            {
                // MySQL's continuation prompt also starts the lines of a query plan.
                var isOutput = match.Value.Trim() == "->" && (input is [] || CompleteStatementRegex.IsMatch(input[^1]));
                if (!isOutput && lines[index][match.Length..].TrimEnd() is { Length: > 0 } text)
                    input.Add(text);
            }
            else if (new ShellTranscript([lines[index]], 1).HasPrompts || BlockCommandExtractor.StartsWithProgram(lines[index]))
            {
                break;
            }
            else if (prompt != RedisPromptRegex && input is [.., var last] && !CompleteStatementRegex.IsMatch(last))
            {
                // The statement continues without a prompt. Its first lines alone could affect more rows, as in `DELETE FROM jobs`.
                return ([], index);
            }
        }

        return prompt == RedisPromptRegex || input is [] || CompleteStatementRegex.IsMatch(input[^1]) ? (input, index) : ([], index);
    }

    // Matches a simple command that starts a client. In a list or pipeline, the input would reach another program.
    private static BoundedRegex ClientRegex => field ??= new(
        @"^\s*(sudo (-i?u \S+ )?)?([\w./-]*/)?(?<client>redis-cli|mysql|mariadb|psql)( [^;&|<\\]*)?$",
        RegexOptions.ExplicitCapture);

    private static BoundedRegex RedisPromptRegex => field ??= new(
        @"^\s*(redis|(redis )?\S+:(\d+|<\w+>))(\[\d+\])?(\(TX\))?>( |$)", RegexOptions.ExplicitCapture);

    private static BoundedRegex MySqlPromptRegex => field ??= new(@"^\s*(mysql|(MariaDB|MySQL) \[[\w()-]+\]|-)>( |$)", RegexOptions.ExplicitCapture);

    private static BoundedRegex PostgresPromptRegex => field ??= new(@"^\s*[\w-]+[=(-]\*?[#>]( |$)", RegexOptions.ExplicitCapture);

    private static BoundedRegex CompleteStatementRegex => field ??= new(
        @"(;|\\[gG])$|^\s*(\\|(exit|quit|use \S+)$)", RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase);
}
