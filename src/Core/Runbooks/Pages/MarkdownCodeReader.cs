using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Databases;
using Markdig.Syntax;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>Classifies a code block by its language, its content and the paragraph directly before it, regardless of its section.</summary>
internal static partial class MarkdownCodeReader
{
    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture;

    private const int MaxDirectiveDepth = 4;

    // The section is filled in by the caller.
    private static readonly MarkdownSection NoSection = new(null, 0, "", 1);

    private static readonly string[] ScriptLanguages = ["sh", "bash", "zsh", "shell", "shell-script", "shellscript"];
    private static readonly string[] TranscriptLanguages = ["console", "terminal", "shell-session", "shellsession", "sh-session", "bash-session"];

    /// <summary>Returns the code blocks in a Markdown block: the block itself, and any shell fences that CommonMark treats as its text.</summary>
    /// <param name="label">The paragraph directly before the block, or an empty string.</param>
    /// <param name="hasDatabase">Whether the front matter names a database for SQL blocks.</param>
    public static List<MarkdownBlock> Read(LeafBlock block, List<string> lines, string label, bool isQuoted, bool hasDatabase)
    {
        var start = MarkdownText.GetStartLine(block);
        var fence = block as FencedCodeBlock;
        var blocks = new List<MarkdownBlock>();
        if (block is CodeBlock || lines.Exists(l => l.Contains("<pre", StringComparison.OrdinalIgnoreCase)))
        {
            var code = ReadCode(lines, start, fence is null ? start : start + 1, fence is null ? null : $"{fence.Info} {fence.Arguments}", label);
            if (MarkdownSqlReader.IsSqlLanguage(code.Language) && !code.IsMarkedIgnore)
                code = ReadSql(code, lines, hasDatabase, isMarkedRun: fence?.Arguments?.Split(' ').Contains("run") == true);
            blocks.Add(fence is { ClosingFencedCharCount: 0 } && code.Kind == MarkdownBlockKind.Command
                ? Reclassify(code, MarkdownBlockKind.Unclear, "the code block has no closing fence; add one, with the same indentation")
                : code);
        }

        // Admonitions and tabs of site generators are code blocks or HTML to CommonMark. Other fences only show a fence as an example.
        if (block is not HtmlBlock { Type: HtmlBlockType.Comment } && fence is null or { Info: ['{', ..] })
            blocks.AddRange(ReadEmbeddedFences(lines, fence is null ? start : start + 1));
        // Drafts quote the comments of an investigation, so nothing in a quote may run, even if it is marked `run`.
        return isQuoted ? blocks.ConvertAll(IgnoreQuotedBlock) : blocks;
    }

    private static MarkdownBlock ReadSql(MarkdownBlock block, List<string> lines, bool hasDatabase, bool isMarkedRun)
    {
        var code = MarkdownSqlReader.Parse(lines, block.Line) with { IsMarkedRun = isMarkedRun };
        if (!hasDatabase && !code.IsRollback && code.Fields.All(field => field.Name != DatabaseStepFields.DatabaseField))
            return block with { Reason = "it is SQL without a database; to run it, set `database` in the front matter, or add `-- database: NAME`" };
        return block with
        {
            Kind = code.IsRollback ? MarkdownBlockKind.Rollback : MarkdownBlockKind.Command,
            Reason = null,
            Line = code.Mark.Line,
            Shell = code.Shell,
            Code = code,
            Command = code.Script,
            Placeholders = [.. MarkdownPlaceholderParser.FindBracketed(code.Script)],
        };
    }

    private static MarkdownBlock IgnoreQuotedBlock(MarkdownBlock block) => block with
    {
        Kind = MarkdownBlockKind.Ignored,
        Reason = block.Kind == MarkdownBlockKind.Ignored ? block.Reason : "it is in a block quote; move it out of the quote to run it",
        Code = null,
    };

    private static IEnumerable<MarkdownBlock> ReadEmbeddedFences(List<string> lines, int firstLine, int depth = 0)
    {
        for (var index = 0; index < lines.Count; index++)
        {
            if (FenceRegex.Match(lines[index]) is not { Success: true } fence)
                continue;
            var indentation = fence.Groups["fence"].Index;
            var content = lines.Skip(index + 1).TakeWhile(l => !l.TrimStart().StartsWith(fence.Groups["fence"].Value, StringComparison.Ordinal))
                .Select(l => l[Math.Min(indentation, l.Length - l.TrimStart().Length)..]).ToList();
            var code = ReadCode(content, firstLine + index, firstLine + index + 1, fence.Groups["info"].Value, "");
            if (code.Kind != MarkdownBlockKind.Ignored)
                yield return Reclassify(code, MarkdownBlockKind.Unclear, "this code block is inside indented text, HTML or a directive, so Markdown treats "
                    + "it as text; move it to the top level to run it, or mark it with '```sh ignore'");
            var isDirective = depth < MaxDirectiveDepth && fence.Groups["info"].Value.StartsWith('{');
            foreach (var nested in isDirective ? ReadEmbeddedFences(content, firstLine + index + 1, depth + 1) : [])
                yield return nested;
            index += content.Count + 1;
        }
    }

    /// <param name="info">The text after the opening fence, or null if the block has no fence.</param>
    private static MarkdownBlock ReadCode(List<string> lines, int startLine, int firstLine, string? info, string label)
    {
        var words = (info ?? "").ToLowerInvariant().Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (words is ["{code-block}" or "{code}", _, ..])
            words = words[1..];
        var language = words.Length == 0 ? "" : LanguageRegex().Match(words[0]).Value;
        var block = new MarkdownBlock(MarkdownBlockKind.Ignored, firstLine, NoSection, string.Join('\n', lines))
        {
            CodeBlockLine = startLine,
            Language = language,
            IsMarkedIgnore = words.Contains("ignore"),
        };
        var isShell = ScriptLanguages.Contains(language) || TranscriptLanguages.Contains(language);
        if (!isShell && language is not ("" or "text" or "txt" or "plaintext"))
            return block with { Reason = $"it is marked {MarkdownText.Truncate(words[0], 40)}, which is not a shell language" };
        if (!isShell && info is not null && MarkdownCommandBlock.GetManualRollbackText(lines) is { } instructions)
            return block with { Kind = MarkdownBlockKind.Rollback, Text = instructions };
        var code = MarkdownCommandBlock.Parse(lines, firstLine) with { IsMarkedShell = isShell, IsMarkedRun = isShell && words.Contains("run") };
        code = language is "sh" or "zsh" ? code with { Shell = language } : code;
        var command = block with
        {
            Line = code.Mark.Line,
            Shell = language.Split('-')[0] is ("sh" or "bash" or "zsh") and var shell ? shell : null,
            Code = code,
            Command = code.Script,
            Hosts = [.. code.Hosts],
            Placeholders = [.. MarkdownPlaceholderParser.FindAll(code.Script).Where(p => !p.IsGuessed || !code.IsMarkedRun)],
        };
        var (kind, reason, hasCommands) = isShell ? ClassifyShellCode(code, TranscriptLanguages.Contains(language), label)
            : LooksLikeCommand(code.Transcript, command) && !OutputLabelRegex.IsMatch(label)
                ? (MarkdownBlockKind.Ignored, "this looks like a command; mark its code block with ```sh to run it", true)
                : (MarkdownBlockKind.Ignored, "it is not marked as a shell block", false);
        return isShell && block.IsMarkedIgnore
            ? block with { Reason = "it is marked `ignore`", Code = code }
            : Reclassify(hasCommands ? command : block, kind, reason);
    }

    private static bool LooksLikeCommand(ShellTranscript transcript, MarkdownBlock block) =>
        transcript.HasPrompts
        || (transcript is { Ambiguity: null, IsOutput: false } && (transcript.HasKnownCommand || !block.Placeholders.IsEmpty));

    private static (MarkdownBlockKind Kind, string? Reason, bool HasCommands) ClassifyShellCode(
        MarkdownCommandBlock code, bool isTranscript, string label)
    {
        var transcript = code.Transcript;
        var kind = code.IsRollback ? MarkdownBlockKind.Rollback : MarkdownBlockKind.Command;
        if (code.Script.Split('\n').All(l => ShellLineClassifier.Classify(l) == ShellLineKind.Empty))
            return code.IsRollback ? (kind, null, true) : (MarkdownBlockKind.Ignored, "it contains no commands", false);
        if (code.IsMarkedRun)
            return (kind, null, true);
        if (code.Fields.Count == 0 && !code.IsRollback && (transcript.IsOutput || OutputLabelRegex.IsMatch(label)))
            return (MarkdownBlockKind.Ignored, "it is sample output; mark it with '```sh run' if it is a command", transcript.HasPrompts);
        if (transcript.Ambiguity is { } ambiguity)
            return (MarkdownBlockKind.Unclear, ambiguity, true);
        if (isTranscript && transcript.HasUnknownProgram)
            return (MarkdownBlockKind.Unclear, "this `console` block has no prompts, so it could be commands or output; put `$ ` before each command, "
                + "or mark it with '```console ignore'", true);
        return !transcript.HasPrompts && FileLabelRegex().IsMatch(label)
            ? (MarkdownBlockKind.Unclear, "the text before this block describes the content of a file; mark the block with '```sh run' or '```sh ignore'", true)
            : (kind, null, true);
    }

    private static MarkdownBlock Reclassify(MarkdownBlock block, MarkdownBlockKind kind, string? reason) =>
        block with { Kind = kind, Reason = reason };

    [GeneratedRegex(@"[\w-]+", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex LanguageRegex();

    private static BoundedRegex FenceRegex => field ??= new(@"^[ \t]*(?<fence>```+|~~~+)(?<info>[^`]*)$", RegexOptions.ExplicitCapture);

    private static BoundedRegex OutputLabelRegex => field ??= new(
        @"(^|[.!] )\W{0,5}((example|sample|expected|typical|possible) (output|response|result)s?\b[^.]{0,80}|outputs?( example)?|you (should|will) see( something like( this)?)?"
            + @"|(the )?output (should |will )?(looks?|be|is) (something )?(like|similar to)( this| the following)?)\W{0,8}$", Options);

    [GeneratedRegex(
        @"\b(following|this|these) contents?\W{0,8}$|\b(file|script),? (with|containing)\W{0,8}$|\b(add|append|put|paste) (the following|this|these)\b[^:]{0,40}\b(to|in|into) [^:]{0,60}(file|crontab|rc|profile|\.conf|\.sh)\b",
        Options, Timeout.Infinite)]
    private static partial Regex FileLabelRegex();
}
