using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>
/// Detects code blocks in a Markdown runbook that may not be meant to run unconditionally, or whose target is unclear. The runbook cannot
/// be saved until the author resolves each ambiguity.
/// </summary>
internal sealed partial class MarkdownAmbiguityDetector
{
    private readonly List<(int Level, string Name)> _headings = [];
    private readonly HashSet<string> _alternatives = new(StringComparer.Ordinal);

    // The last command that opened a shell on another host, as another user or in a container. The target of later commands is then
    // unknown.
    private string? _remoteShellCommand;

    /// <summary>Scans the document's headings for sibling sections that are alternatives to each other.</summary>
    /// <param name="headings">The level and text of each heading, in document order.</param>
    public MarkdownAmbiguityDetector(IReadOnlyList<(int Level, string Name)> headings)
    {
        for (var i = 0; i < headings.Count; i++)
        {
            var level = headings[i].Level;
            var (from, to) = (i, i);
            while (from > 0 && headings[from - 1].Level >= level) from--;
            while (to + 1 < headings.Count && headings[to + 1].Level >= level) to++;
            var isAnswer = from > 0 && headings[from - 1].Name.EndsWith('?');
            var siblings = headings.Skip(from).Take(to - from + 1).Where(h => h.Level == level).Select(h => h.Name).ToList();
            if (!isAnswer && (HasMatchingSibling(siblings, headings[i].Name, AlternativeHeadingRegex())
                || HasMatchingSibling(siblings, headings[i].Name, EnvironmentHeadingRegex())))
                _alternatives.Add(headings[i].Name);
        }
    }

    public void EnterHeading(int level, string name)
    {
        _headings.RemoveAll(h => h.Level >= level);
        _headings.Add((level, name));
    }

    /// <summary>Returns the reason that it is unclear whether or where a block should run, or null.</summary>
    /// <param name="precedingText">The text immediately before the block.</param>
    /// <param name="hasHosts">Whether the block specifies its hosts.</param>
    /// <param name="hasBecome">Whether the block specifies a user with <c>become</c>.</param>
    public string? FindAmbiguity(string precedingText, bool hasHosts, bool hasBecome)
    {
        var plainText = precedingText.Replace("*", "", StringComparison.Ordinal).Replace("_", "", StringComparison.Ordinal);
        if (ProhibitionRegex().Match(plainText) is { Success: true } prohibition)
            return $"the text before this code block says \"{prohibition.Value}\"; if the block must not run, remove its language tag; "
                + "otherwise, reword the text";
        if (_headings.Find(h => AppendixHeadingRegex().IsMatch(h.Name)) is { Name: { } appendixHeading })
            return $"this block is under \"{appendixHeading}\"; remove its language tag if it is not a step";
        if (_headings.Find(h => _alternatives.Contains(h.Name)) is { Name: { } alternative })
            return $"\"{alternative}\" and the other sections at the same level would all run; to let the operator choose one, add a parent "
                + "heading that ends with a question mark";
        if (_remoteShellCommand is { } shellCommand && !hasHosts && !(hasBecome && SwitchUserRegex().IsMatch(shellCommand)))
            return $"the target is unclear because an earlier block runs `{shellCommand}`; add `# hosts:` or `# become:` at the top of this block";
        return null;
    }

    /// <summary>Records whether the script opens or exits a shell on another host, as another user or in a container.</summary>
    public void TrackShellChanges(string script)
    {
        if (script.Split('\n').Any(l => l.Trim() is "exit" or "logout")) _remoteShellCommand = null;
        _remoteShellCommand = MarkdownRunbookHeuristics.FindShellOpeningCommand(script) ?? _remoteShellCommand;
    }

    private static bool HasMatchingSibling(List<string> siblings, string name, Regex pattern) =>
        pattern.IsMatch(name) && siblings.Where(n => pattern.IsMatch(n)).Skip(1).Any();

    [GeneratedRegex(
        @"\b(never|do not|don't|must not|mustn't|should not|shouldn't|avoid)( ever)? (run|running|use|using|do|doing|execute|type|try|apply|copy)\b|\b(bad|wrong) (command|example|way)\b",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex ProhibitionRegex();

    [GeneratedRegex(@"^(appendix|see also|references?|background|faq)\b", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex AppendixHeadingRegex();

    [GeneratedRegex(@"^(option|alternative|variant|method|approach|plan) ([a-z]|\d+)\b",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex AlternativeHeadingRegex();

    [GeneratedRegex(@"^(in |on |for )?(dev|development|test|testing|qa|uat|staging|stage|prod|production|live)( environment| cluster)?$",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex EnvironmentHeadingRegex();

    [GeneratedRegex(@"^(sudo|su)\b", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex SwitchUserRegex();
}
