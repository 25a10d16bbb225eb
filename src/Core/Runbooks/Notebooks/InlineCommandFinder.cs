using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Pages;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;

namespace Cavra.Actors.Runbooks.Notebooks;

/// <summary>Finds commands that a document gives as inline code, as in "1. Run <c>systemctl status web</c>".</summary>
internal static class InlineCommandFinder
{
    /// <summary>Returns the commands, each positioned after its paragraph.</summary>
    public static IEnumerable<FoundCommand> FindCommands(string text, MarkdownDocument document)
    {
        foreach (var paragraph in document.Descendants<ParagraphBlock>())
        {
            var lastLine = paragraph.Line + 1 + MarkdownText.GetSource(text, paragraph).Count(c => c == '\n');
            var commands = (paragraph.Inline?.Descendants<CodeInline>() ?? []).Where(code => code.Parent is not LinkInline)
                .Select(code => (Text: code.Content.Trim() is ['$', ' ', .. var rest] ? rest : code.Content.Trim(), Code: code))
                .Where(found => IsCommand(found.Text, found.Code, paragraph) && !ForeignCodeDetector.StartsWithSql(found.Text))
                .Select(found => found.Text);
            foreach (var command in commands.Distinct(StringComparer.Ordinal))
                yield return new(lastLine + 1, lastLine, command, command);
        }
    }

    private static bool IsCommand(string command, CodeInline code, ParagraphBlock paragraph)
    {
        var isIntroduced = code.PreviousSibling is LiteralInline before && InstructionRegex.IsMatch(before.Content.ToString());
        var isAlone = paragraph.Inline!.FirstChild == code && code.NextSibling is null;
        var hasArguments = command.Contains(' ', StringComparison.Ordinal);
        if (BlockCommandExtractor.StartsWithProgram(command))
            return hasArguments ? isIntroduced || isAlone || !MentionRegex.IsMatch(command) : isIntroduced && paragraph.Parent is ListItemBlock;
        return ShellLineClassifier.Classify(command) switch
        {
            ShellLineKind.Command => hasArguments
                ? isIntroduced || isAlone || (char.IsAsciiLetterLower(command[0]) && ShellLineClassifier.HasOption(command))
                : isIntroduced && ScriptPathRegex.IsMatch(command),
            ShellLineKind.UnknownProgram => hasArguments && (isIntroduced || (isAlone && paragraph.Parent is ListItemBlock)),
            _ => false,
        };
    }

    private static BoundedRegex InstructionRegex => field ??= new(
        @"\b(run|running|execute|executing|type|command):?\s*$", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture);

    // Matches text that only names a subcommand or an option, as in "use `kubectl exec` to open a shell".
    private static BoundedRegex MentionRegex => field ??= new(
        @"^(kubectl|oc|docker|podman|helm|git|systemctl) (?!(status|pull|ps|version|list|ls|diff|log|images|cluster-info|daemon-reload)$)[\w-]+$|^(kill|rm) -\w+$",
        RegexOptions.ExplicitCapture);

    private static BoundedRegex ScriptPathRegex => field ??= new(@"^[.~]?/[\w./-]+$");
}
