using System.Net;
using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Pages;

namespace Cavra.Actors.Runbooks.Notebooks;

/// <summary>Extracts what a person would type from a code block, whether or not the block is marked as a shell block.</summary>
internal static partial class BlockCommandExtractor
{
    private const string OutputNote = "Lines that look like sample output are left out of the command.";
    private const string UnmarkedNote = "The document does not mark this block as a shell command. Check that it is a command before you run it.";
    private const string RootPromptNote = "The # at the start of a line is treated as a root prompt, not as a comment.";
    private const string CommentNote = "Lines that start with # are comments and do not run. If the # is a root prompt, edit the command to remove it.";
    private const string DialogNote = "Code blocks run without a terminal, so the lines shown at the database prompt are piped to the database client.";
    private const string BacktickNote = "The block has an unmatched backtick, which is a shell syntax error. The backtick is left out of the command.";

    /// <summary>Returns the block's code, its commands and a note for the user. Returns null if the block has no commands.</summary>
    /// <param name="info">The text after the opening fence, or null if the block has no fence.</param>
    /// <param name="label">The last line of text before the block.</param>
    public static (string Source, string Command, string? Note)? Extract(MarkdownBlock block, string? info, string label)
    {
        var words = (info ?? "").ToLowerInvariant().Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var source = info is null && block.Text.TrimStart().StartsWith('<') && PreElementRegex().Match(block.Text) is { Success: true } element
            ? WebUtility.HtmlDecode(CodeTagRegex().Replace(element.Groups["code"].Value, "")).Trim('\n')
            : block.Text;
        var normalized = words.Contains("run") ? source : HostRangePromptRegex().Replace(source, "$$ ");
        if (words.Contains("ignore") || ExtractFromSource(block, normalized, words, label) is not var (command, note))
            return null;
        return RemoveStrayBacktick(command) is { } repaired ? (source, repaired, BacktickNote) : (source, command, note);
    }

    private static (string Command, string? Note)? ExtractFromSource(MarkdownBlock block, string source, string[] words, string label)
    {
        List<string> lines = [.. source.Split('\n')];
        if (!words.Contains("run") && ClientDialogConverter.Convert(lines) is { } converted)
        {
            var piped = MarkdownCommandBlock.Parse(converted, block.Line);
            var script = piped.Transcript.HasPrompts ? piped.Script : RemoveOutput(piped.Script, isShell: true, isScript: false).Command;
            if (HasCommand(script))
                return (script, DialogNote);
        }

        var code = source == block.Text && block.Code is { } parsed ? parsed : MarkdownCommandBlock.Parse(lines, block.Line);
        var isShell = code.IsMarkedShell || block.Shell is not null || (words is [var language, ..] && ShellLanguageRegex().IsMatch(language));
        if (!isShell && words.Length > 0 && !PlainLanguageRegex().IsMatch(words[0]) && !StartsWithProgram(code.Script))
            return null;
        if (code.IsMarkedRun || code.Script.StartsWith("#!", StringComparison.Ordinal))
            return (code.Script, null);
        if (code.Transcript.HasPrompts)
            return HasCommand(code.Script) ? (code.Script, code.Script.Split('\n').Any(IsRootCommand) ? CommentNote : null) : null;
        if (ReadRootPrompts(lines) is { } asRoot)
            return (asRoot, RootPromptNote);
        var (command, isCertain) = RemoveOutput(code.Script, isShell, isScript: block.Shell is not null);
        if (!HasCommand(command) || (!isCertain && (code.IsMarkedShell ? block.Command is null : OutputLabelRegex().IsMatch(label))))
            return null;
        return (command, command != code.Script.TrimEnd() ? OutputNote : isShell || isCertain ? null : UnmarkedNote);
    }

    /// <summary>Splits a script into its top-level commands, comments and lines of output.</summary>
    public static IEnumerable<string> SplitStatements(IEnumerable<string> lines)
    {
        var (shell, statement) = (new ShellContinuationTracker(), new List<string>());
        foreach (var line in lines)
        {
            if (statement.Count > 0 || ShellLineClassifier.Classify(line) is not (ShellLineKind.Output or ShellLineKind.Sentence))
                shell.ReadLine(FunctionKeywordRegex().Replace(line, "f() {"));
            statement.Add(line);
            if (shell.IsIncomplete)
                continue;
            yield return string.Join('\n', statement);
            statement.Clear();
        }

        if (statement.Count > 0)
            yield return string.Join('\n', statement);
    }

    /// <summary>Returns whether the first command starts with a known program that is not also a keyword of other languages.</summary>
    public static bool StartsWithProgram(string script) => MarkdownRunbookHeuristics.GetCommandLines(script).FirstOrDefault() is { } first
        && ShellLineClassifier.StartsWithKnownProgram(first) && ShellLineClassifier.Classify(first) == ShellLineKind.Command
        && !KeywordRegex().IsMatch(first);

    /// <summary>Removes a closing backtick that is left over from inline code. Returns null if the command has none, or is valid with it.</summary>
    private static string? RemoveStrayBacktick(string command) =>
        command.Count(c => c == '`') == 1 && StrayBacktickRegex().Replace(command, "") is var repaired && repaired != command
        && !command.StartsWith("#!", StringComparison.Ordinal) && HasSyntaxError(command) && !HasSyntaxError(repaired) ? repaired : null;

    private static bool HasSyntaxError(string script) =>
        ShellScriptParser.Parse(NotebookPlaceholders.Replace(script, _ => "value"), true).Error is not null;

    private static bool HasCommand(string script) => MarkdownRunbookHeuristics.GetCommandLines(script).Any();

    private static bool IsRootCommand(string line) => line.TrimStart() is ['#', ' ', .. var text]
        && ShellLineClassifier.Classify(text) == ShellLineKind.Command && !KeywordRegex().IsMatch(text) && !ProseRegex().IsMatch(text);

    // A line of output can start with a word that could be the name of a program.
    private static bool IsProbablyOutput(string statement, bool mayFollowCommand) =>
        (mayFollowCommand && (!statement.Trim().Contains(' ', StringComparison.Ordinal) || ProseRegex().IsMatch(statement)))
        || HasSyntaxError(statement);

    /// <summary>Returns the commands of a block in which every command follows a <c>#</c> prompt, or null for any other block.</summary>
    private static string? ReadRootPrompts(List<string> lines)
    {
        var (commands, hasProgram) = (new List<string>(), false);
        for (var index = 0; index < lines.Count; index++)
        {
            if (!IsRootCommand(lines[index]))
            {
                if (StartsWithProgram(lines[index]) || (!hasProgram && ShellLineClassifier.Classify(lines[index]) != ShellLineKind.Empty))
                    return null;
                continue;
            }

            commands.Add(SplitStatements(lines.Skip(index + 1).Prepend(lines[index].TrimStart()[2..])).First());
            index += commands[^1].Count(c => c == '\n');
            hasProgram = true;
        }

        // A comment above a command can also start with the name of a program, as in `# set the namespace`.
        var next = lines.Find(
            l => ShellLineClassifier.Classify(l) != ShellLineKind.Empty && !commands.Exists(c => c.Contains(l, StringComparison.Ordinal)));
        var isBeforeCommand = next is not null && ShellLineClassifier.Classify(next) switch
        {
            ShellLineKind.Command => true,
            ShellLineKind.UnknownProgram => next.Trim().Contains(' ', StringComparison.Ordinal) && !ProseRegex().IsMatch(next),
            _ => false,
        };
        return hasProgram && !isBeforeCommand ? string.Join('\n', commands) : null;
    }

    /// <summary>Removes sample output from a block without prompts. Also returns whether the rest is recognizably a command.</summary>
    /// <param name="isScript">Whether the block is marked as a script. Other blocks are more likely to contain output.</param>
    private static (string Command, bool IsCertain) RemoveOutput(string script, bool isShell, bool isScript)
    {
        if (JsonStartRegex().IsMatch(script))
            return ("", false);
        var (kept, isInOutput, isCertain, isAfterBreak) = (new List<string>(), false, false, true);
        foreach (var statement in SplitStatements(script.Split('\n')))
        {
            var line = statement.Split('\n')[0];
            // In a script, a line that starts with a quote or an input redirection is not output.
            var kind = isScript && isCertain && !isInOutput && line is ['\'', ..] or ['<', ' ', ..]
                ? ShellLineKind.Command
                : ShellLineClassifier.Classify(line);
            var isProgram = kind == ShellLineKind.Command && (StartsWithProgram(line) || ShellLineClassifier.HasOption(line));
            isInOutput = kind is ShellLineKind.Output or ShellLineKind.Sentence || (!isScript && LogLineRegex().IsMatch(line))
                || ListingTotalRegex().IsMatch(line)
                || (kind == ShellLineKind.UnknownProgram && IsProbablyOutput(statement, mayFollowCommand: isCertain && !isScript))
                || (isInOutput && !(isAfterBreak && isProgram) && !(StartsWithProgram(line) && ShellLineClassifier.HasOption(line)));
            // Output that mentions a command is not a command block, and neither is a list of single words.
            if (!isShell && !isCertain
                && (isInOutput || (kind == ShellLineKind.UnknownProgram && !line.Trim().Contains(' ', StringComparison.Ordinal))))
                return ("", false);
            if (!isInOutput)
                kept.Add(statement);
            isCertain |= !isInOutput
                && (isProgram || (kind == ShellLineKind.Command && (isShell || ShellLineClassifier.StartsWithKnownProgram(line))));
            isAfterBreak = kind == ShellLineKind.Empty;
        }

        return (string.Join('\n', kept).TrimEnd(), isCertain);
    }

    [GeneratedRegex(@"^\W*(k?sh|bash|zsh|shell|console|terminal|cli|command|cmd|linux|unix)", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex ShellLanguageRegex();

    [GeneratedRegex(@"^(text|txt|plain|plaintext|none|code|raw|nohighlight)\b", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex PlainLanguageRegex();

    [GeneratedRegex(@"^([.:{!\[]+|alias|case|declare|false|for|function|if|local|set|source|test|time|true|type|until|while|host|hostname|id)(\s|;|$)|^\S+\s+[{=]",
        RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex KeywordRegex();

    [GeneratedRegex(@"\A\s*(\{\s*(""[^""$]*""\s*:|[\w-]+(:|\s+=)\s)|\[\s*(\{|""[^""$]*""\s*,))", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex JsonStartRegex();

    [GeneratedRegex(@"\b(outputs?|responses?|results?|errors?|messages?|logs?|looks? like|you (should|will) see)\b[^.]{0,40}$",
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase, 1000)]
    private static partial Regex OutputLabelRegex();

    // Matches unquoted words that are common in sentences and rare in commands.
    [GeneratedRegex(@"^[^'""#]*\s(the|an|is|are|was|has|not|your|this|that|of|it|will|be|from|for|and)(\s|$)", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex ProseRegex();

    // Matches a line that starts with a capitalized word, or with a field of a structured log.
    [GeneratedRegex(@"^\s*([A-Z][a-z]+\s|(time|ts|level|msg|err|error)=)", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex LogLineRegex();

    // Matches a prompt that stands for several hosts, such as `db-0[123]# `.
    [GeneratedRegex(@"^[a-z][\w.-]{0,100}\[[\d,-]{1,20}\][$#] +", RegexOptions.Multiline, 1000)]
    private static partial Regex HostRangePromptRegex();

    // Matches the first line that `ls -l` prints.
    [GeneratedRegex(@"^\s*total [\d.]+[KMGT]?\s*$", RegexOptions.None, 1000)]
    private static partial Regex ListingTotalRegex();

    // Matches a backtick at the end of a word, and any remark in parentheses after it.
    [GeneratedRegex(@"(?<=[^\s=\\])`( \([A-Za-z]+ [^()\n]*\)$|(?=[ \t]*$| [|>]))", RegexOptions.ExplicitCapture | RegexOptions.Multiline, 1000)]
    private static partial Regex StrayBacktickRegex();

    [GeneratedRegex(@"^\s*function\s+[\w-]+\s*\{", RegexOptions.None, 1000)]
    private static partial Regex FunctionKeywordRegex();

    [GeneratedRegex("<pre[^<>]*>(?<code>.*?)</pre>", RegexOptions.IgnoreCase | RegexOptions.Singleline | RegexOptions.NonBacktracking)]
    private static partial Regex PreElementRegex();

    [GeneratedRegex(@"</?(code|b|i|em|strong|span)(\s[^<>]*)?>", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex CodeTagRegex();
}
