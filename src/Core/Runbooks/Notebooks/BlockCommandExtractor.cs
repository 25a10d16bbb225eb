using System.Net;
using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Pages;

namespace Cavra.Actors.Runbooks.Notebooks;

/// <summary>Extracts what a person would type from a code block, whether or not the block is marked as a shell block.</summary>
internal static partial class BlockCommandExtractor
{
    private const string OutputNote = "Lines that look like sample output are left out of the command.";
    private const string SqlNote = "SQL statements are left out of the command. Run them with `cavra sql`.";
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
            ? WebUtility.HtmlDecode(CodeTagRegex.Replace(element.Groups["code"].Value, "")).Trim('\n')
            : block.Text;
        var normalized = words.Contains("run") ? source : HostRangePromptRegex.Replace(source, "$$ ");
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
        var language = words.FirstOrDefault() ?? "";
        var isShell = code.IsMarkedShell || block.Shell is not null || ShellLanguageRegex.IsMatch(language);
        if (!isShell && language.Length > 0 && !PlainLanguageRegex().IsMatch(language) && !IsMislabeledCommand(lines))
            return null;
        if (code.IsMarkedRun || code.Script.StartsWith("#!", StringComparison.Ordinal))
            return (code.Script, null);
        var found = ForeignCodeDetector.IsSql(lines, language) ? ExtractAfterSql(lines, block.Line)
            : ForeignCodeDetector.IsConfiguration(lines) ? ExtractRootCommands(block, lines)
            : code.Transcript.HasPrompts ? ExtractPromptedCommands(code)
            : ExtractRootCommands(block, lines) ?? ExtractScript(block, code, isShell, label);
        // A prompt can also be a database client's.
        return found is var (command, _) && ForeignCodeDetector.IsSql(command.Split('\n'), language) ? null : found;
    }

    /// <summary>Returns whether a block in another language starts with a command. A comment in that language is not a root prompt.</summary>
    private static bool IsMislabeledCommand(List<string> lines) => lines.Find(l => !ForeignCodeDetector.IsBlankOrComment(l)) is { } first
        && new ShellTranscript([first], 1).Lines is [var command] && StartsWithProgram(command);

    /// <summary>Returns the shell commands in a block that starts with SQL. Only a prompt distinguishes them from the SQL.</summary>
    private static (string Command, string? Note)? ExtractAfterSql(List<string> lines, int firstLine) =>
        MarkdownCommandBlock.Parse(lines.FindAll(l => !ForeignCodeDetector.HasSqlPrompt(l)), firstLine) is { Transcript.HasPrompts: true } code
        && HasCommand(code.Script) ? (code.Script, SqlNote) : null;

    private static (string Command, string? Note)? ExtractPromptedCommands(MarkdownCommandBlock code)
    {
        var lines = code.Script.Split('\n');
        var command = string.Join('\n', SplitStatements(lines).Where(statement => !ForeignCodeDetector.StartsWithSql(statement)));
        var note = command != code.Script ? SqlNote : lines.Any(RootPromptReader.IsRootCommand) ? CommentNote : null;
        return HasCommand(command) ? (command, note) : null;
    }

    private static (string Command, string? Note)? ExtractRootCommands(MarkdownBlock block, List<string> lines) =>
        RootPromptReader.ReadCommands(lines, isScript: block.Shell is not null) is { } commands ? (commands, RootPromptNote) : null;

    private static (string Command, string? Note)? ExtractScript(MarkdownBlock block, MarkdownCommandBlock code, bool isShell, string label)
    {
        var (command, isCertain, hasSql) = RemoveOutput(code.Script, isShell, isScript: block.Shell is not null);
        if (!HasCommand(command) || (!isCertain && (code.IsMarkedShell ? block.Command is null : OutputLabelRegex().IsMatch(label))))
            return null;
        if (code.Transcript.HasRootPrompts)
            return IsProse(command) && !ShellLineClassifier.HasOption(command) ? null : (command, RootPromptNote);
        return (command, hasSql ? SqlNote : command != code.Script.TrimEnd() ? OutputNote : isShell || isCertain ? null : UnmarkedNote);
    }

    /// <summary>Splits a script into its top-level commands, comments and lines of output.</summary>
    public static IEnumerable<string> SplitStatements(IEnumerable<string> lines)
    {
        var (shell, statement) = (new ShellContinuationTracker(), new List<string>());
        foreach (var line in lines)
        {
            if (statement.Count > 0 || ShellLineClassifier.Classify(line) is not (ShellLineKind.Output or ShellLineKind.Sentence))
                shell.ReadLine(FunctionKeywordRegex.Replace(line, "f() {"));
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
        && !StartsWithKeyword(first);

    public static bool StartsWithKeyword(string line) => KeywordRegex.IsMatch(line);

    public static bool IsProse(string line) => ProseRegex.IsMatch(line);

    /// <summary>Removes a closing backtick that is left over from inline code. Returns null if the command has none, or is valid with it.</summary>
    private static string? RemoveStrayBacktick(string command) =>
        command.Count(c => c == '`') == 1 && StrayBacktickRegex.Replace(command, "") is var repaired && repaired != command
        && !command.StartsWith("#!", StringComparison.Ordinal) && HasSyntaxError(command) && !HasSyntaxError(repaired) ? repaired : null;

    private static bool HasSyntaxError(string script) =>
        ShellScriptParser.Parse(NotebookPlaceholders.Replace(script, _ => "value"), true).Error is not null;

    private static bool HasCommand(string script) => MarkdownRunbookHeuristics.GetCommandLines(script).Any();

    // A line of output can start with a word that could be the name of a program.
    private static bool IsProbablyOutput(string statement, bool mayFollowCommand) =>
        (mayFollowCommand && (!statement.Trim().Contains(' ', StringComparison.Ordinal) || ProseRegex.IsMatch(statement)))
        || HasSyntaxError(statement);

    /// <summary>Removes sample output and SQL from a block without prompts, and returns whether the rest is recognizably a command.</summary>
    /// <param name="isScript">Whether the block is marked as a script. Other blocks are more likely to contain output.</param>
    private static (string Command, bool IsCertain, bool HasSql) RemoveOutput(string script, bool isShell, bool isScript)
    {
        if (JsonStartRegex.IsMatch(script))
            return ("", false, false);
        var (kept, isInOutput, isCertain, isAfterBreak) = (new List<string>(), false, false, true);
        var (hasSql, isInYamlText) = (false, false);
        var statements = SplitStatements(script.Split('\n')).ToList();
        foreach (var (index, statement) in statements.Index())
        {
            var line = statement.Split('\n')[0];
            var isSql = line.Trim().Length > 0 && ForeignCodeDetector.StartsWithSql($"{line}\n{statements.ElementAtOrDefault(index + 1)}");
            hasSql |= isSql;
            isInYamlText = (isInYamlText && line is "" or [' ', ..]) || ForeignCodeDetector.StartsYamlText(line);
            // In a script, a line that starts with a quote or an input redirection is not output.
            var kind = isScript && isCertain && !isInOutput && line is ['\'', ..] or ['<', ' ', ..]
                ? ShellLineKind.Command
                : ShellLineClassifier.Classify(line);
            var isProgram = kind == ShellLineKind.Command && (StartsWithProgram(line) || ShellLineClassifier.HasOption(line));
            isInOutput = kind is ShellLineKind.Output or ShellLineKind.Sentence || (!isScript && LogLineRegex.IsMatch(line))
                || isSql || isInYamlText || ListingTotalRegex.IsMatch(line)
                || (kind == ShellLineKind.UnknownProgram && IsProbablyOutput(statement, mayFollowCommand: isCertain && !isScript))
                || (isInOutput && !(isAfterBreak && isProgram) && !(StartsWithProgram(line) && ShellLineClassifier.HasOption(line)));
            // Output that mentions a command is not a command block, and neither is a list of single words.
            if (!isShell && !isCertain
                && (isInOutput || (kind == ShellLineKind.UnknownProgram && !line.Trim().Contains(' ', StringComparison.Ordinal))))
                return ("", false, false);
            if (!isInOutput)
                kept.Add(statement);
            isCertain |= !isInOutput
                && (isProgram || (kind == ShellLineKind.Command && (isShell || ShellLineClassifier.StartsWithKnownProgram(line))));
            isAfterBreak = kind == ShellLineKind.Empty;
        }

        return (string.Join('\n', kept).TrimEnd(), isCertain, hasSql);
    }

    private static BoundedRegex ShellLanguageRegex => field ??= new(
        @"^\W*(k?sh|bash|zsh|shell|console|terminal|cli|command|cmd|linux|unix)", RegexOptions.ExplicitCapture);

    [GeneratedRegex(@"^(text|txt|plain|plaintext|none|code|raw|nohighlight)\b", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex PlainLanguageRegex();

    private static BoundedRegex KeywordRegex => field ??= new(
        @"^([.:{!\[]+|alias|case|declare|false|for|function|if|local|set|source|test|time|true|type|until|while|host|hostname|id)(\s|;|$)|^\S+\s+[{=]",
        RegexOptions.ExplicitCapture);

    private static BoundedRegex JsonStartRegex => field ??= new(
        @"\A\s*(\{\s*(""[^""$]*""\s*:|[\w-]+(:|\s+=)\s)|\[\s*(\{|""[^""$]*""\s*,))", RegexOptions.ExplicitCapture);

    [GeneratedRegex(
        @"\b(outputs?|responses?|results?|errors?|messages?|logs?|looks? like|you (should|will) see)\b[^.]{0,40}$",
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase, Timeout.Infinite)]
    private static partial Regex OutputLabelRegex();

    // Matches unquoted words that are common in sentences and rare in commands.
    private static BoundedRegex ProseRegex => field ??= new(
        @"^[^'""#]*\s(the|an|is|are|was|has|not|your|this|that|of|it|will|be|from|for|and)(\s|$)", RegexOptions.ExplicitCapture);

    // Matches a line that starts with a capitalized word, or with a field of a structured log.
    private static BoundedRegex LogLineRegex => field ??= new(@"^\s*([A-Z][a-z]+\s|(time|ts|level|msg|err|error)=)", RegexOptions.ExplicitCapture);

    // Matches a prompt that stands for several hosts, such as `db-0[123]# `.
    private static BoundedRegex HostRangePromptRegex => field ??= new(@"^[a-z][\w.-]{0,100}\[[\d,-]{1,20}\][$#] +", RegexOptions.Multiline);

    // Matches the first line that `ls -l` prints.
    private static BoundedRegex ListingTotalRegex => field ??= new(@"^\s*total [\d.]+[KMGT]?\s*$");

    // Matches a backtick at the end of a word, and any remark in parentheses after it.
    private static BoundedRegex StrayBacktickRegex => field ??= new(
        @"(?<=[^\s=\\])`( \([A-Za-z]+ [^()\n]*\)$|(?=[ \t]*$| [|>]))", RegexOptions.ExplicitCapture | RegexOptions.Multiline);

    private static BoundedRegex FunctionKeywordRegex => field ??= new(@"^\s*function\s+[\w-]+\s*\{");

    [GeneratedRegex("<pre[^<>]*>(?<code>.*?)</pre>", RegexOptions.IgnoreCase | RegexOptions.Singleline | RegexOptions.NonBacktracking)]
    private static partial Regex PreElementRegex();

    private static BoundedRegex CodeTagRegex => field ??= new(
        @"</?(code|b|i|em|strong|span)(\s[^<>]*)?>", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture);
}
