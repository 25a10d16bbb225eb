using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Notebooks;
using Cavra.Actors.Runbooks.Pages;

namespace Cavra.Actors.Policy.Pages;

/// <summary>
/// Finds the conditions that a document states for a command. A command that applied to one incident may not apply to the next, so the
/// draft must ask. This also covers the commands that a runbook would ignore, such as inline code.
/// </summary>
internal sealed class DraftConditionFinder(string page)
{
    private const int MaxConditionLength = 1000;

    private readonly ImmutableArray<MarkdownBlock> _blocks = MarkdownPageReader.Read(DirectiveUnwrapper.Unwrap(page))?.Blocks ?? [];

    /// <summary>Returns the conditions of the command at a line, outermost first.</summary>
    public List<string> FindConditions(int line)
    {
        var before = _blocks.Where(b => (b.CodeBlockLine ?? b.Line) <= line).ToList();
        if (before is not [.., var block])
            return [];
        IEnumerable<string> texts = block.CodeBlockLine is null
            ? [block.Text]
            : before.SkipLast(1).Reverse().TakeWhile(b => b is { CodeBlockLine: null, Kind: not MarkdownBlockKind.Heading }).Reverse()
                .Select(b => b.Text).Append(block.Introduction);
        var ofListItems = block.Conditions.Where(c => c.Question.IsFromParagraph).Select(c => c.Question.Text);
        var conditions = block.Section.GetPath().Select(DescribeSection).OfType<string>().Concat(ofListItems.Concat(texts).Where(StatesCondition))
            .Concat(ListLaterConditions(block, _blocks.ElementAtOrDefault(before.Count)))
            .Select(text => MarkdownText.Truncate(ListMarkerRegex.Replace(text, "").Trim(), MaxConditionLength));
        return [.. conditions.Distinct(StringComparer.Ordinal)];
    }

    /// <summary>Finds conditions in a code block's opening comment, and in the paragraph after it if that refers back to the block.</summary>
    private static IEnumerable<string> ListLaterConditions(MarkdownBlock block, MarkdownBlock? next)
    {
        if (block.CodeBlockLine is null)
            return [];
        var comments = block.Text.Split('\n').Select(line => line.Trim()).TakeWhile(line => line is "" or ['#', ..])
            .Select(line => line.TrimStart('#', ' ')).Where(text => CommentConditionRegex.IsMatch(text));
        return next is { CodeBlockLine: null, Kind: not MarkdownBlockKind.Heading } && !next.Text.TrimEnd().EndsWith(':')
            && BackReferenceRegex.IsMatch(MarkdownText.Truncate(next.Text, MaxConditionLength)) ? comments.Append(next.Text) : comments;
    }

    private static string? DescribeSection(MarkdownSection section) => section.Condition is { Question: { Answers.IsEmpty: false } question }
        ? $"{question.Text} {section.Name}"
        : section.Level > 0 && (MarkdownSectionClassifier.StatesCondition(section) || ConditionRegex.IsMatch(section.Name)) ? section.Name : null;

    private static bool StatesCondition(string text) => CodeRegex.Replace(MarkdownText.Truncate(text, 4 * MaxConditionLength), "code") is var prose
        && (MarkdownRunbookHeuristics.StatesCondition(prose) || ConditionRegex.IsMatch(prose));

    // "Check if it is running" describes the command. It is not a condition.
    private static BoundedRegex ConditionRegex => field ??= new(
        @"(?<!\b(check|checks|checking|see|verify|test|determine|confirm|know|out|show|shows|even|as)\s+)\bif\b"
            + @"|\b(unless|otherwise|in case|last resort|optional(ly)?|alternative(ly)?|only (when|after|on|for)|failing that|(when|as) (needed|necessary|required))\b"
            + @"|\b(in the event|provided that|as long as|assuming|depending on)\b|\bonly\W*$|\?\s+then\b"
            + @"|(^|[.!]\s)\W*(should (the|it|this|that|you|there)|still)\b", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture);

    // A root prompt looks like a comment, so a bare "if" does not count when it starts a shell statement.
    private static BoundedRegex CommentConditionRegex => field ??= new(
        @"^if\s+(?!.*;\s*then\b)[a-z]|\b(only (if|when)|unless|last resort|optional(ly)?|if (needed|necessary|required))\b",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture);

    private static BoundedRegex BackReferenceRegex => field ??= new(
        @"\b(only (do|run|use) (this|that|it)|(do|run|use) (this|that|it)( \w+)? only|(skip|do not run|don't run) (this|that|it)"
        + @"|(this|that)( \w+)? is (only (needed|necessary|required)|a last resort|optional))\b",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture);

    private static BoundedRegex CodeRegex => field ??= new("`[^`]*`");

    private static BoundedRegex ListMarkerRegex => field ??= new(@"\A\s*(\d+[.)]|[-*+>])\s+", RegexOptions.ExplicitCapture);
}
