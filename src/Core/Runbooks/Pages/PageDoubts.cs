using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>
/// Detects code blocks in a Markdown runbook that may not be meant to run unconditionally, or whose target is unclear. The runbook cannot
/// be saved until the author resolves each ambiguity.
/// </summary>
internal sealed partial class PageDoubts
{
    private readonly List<(int Level, string Name)> _headings = [];
    private readonly HashSet<string> _alternatives = new(StringComparer.Ordinal);

    // The last command that opened a shell on another host, as another user or in a container. The target of later commands is then
    // unknown.
    private string? _entered;

    /// <summary>Scans the document's headings for sibling sections that are alternatives to each other.</summary>
    /// <param name="headings">The level and text of each heading, in document order.</param>
    public PageDoubts(IReadOnlyList<(int Level, string Name)> headings)
    {
        for (var i = 0; i < headings.Count; i++)
        {
            var level = headings[i].Level;
            var (from, to) = (i, i);
            while (from > 0 && headings[from - 1].Level >= level) from--;
            while (to + 1 < headings.Count && headings[to + 1].Level >= level) to++;
            var isAnswer = from > 0 && headings[from - 1].Name.EndsWith('?');
            var neighbours = headings.Skip(from).Take(to - from + 1).Where(h => h.Level == level).Select(h => h.Name).ToList();
            if (!isAnswer && (AreSeveral(neighbours, headings[i].Name, Option()) || AreSeveral(neighbours, headings[i].Name, Environment())))
                _alternatives.Add(headings[i].Name);
        }
    }

    public void Begin(int level, string name)
    {
        _headings.RemoveAll(h => h.Level >= level);
        _headings.Add((level, name));
    }

    /// <summary>Returns the reason that it is unclear whether or where a block should run, or null.</summary>
    /// <param name="before">The text immediately before the block.</param>
    /// <param name="hasPlace">Whether the block specifies its hosts.</param>
    /// <param name="hasAccount">Whether the block specifies a user with <c>become</c>.</param>
    public string? Of(string before, bool hasPlace, bool hasAccount)
    {
        var words = before.Replace("*", "", StringComparison.Ordinal).Replace("_", "", StringComparison.Ordinal);
        if (Forbidden().Match(words) is { Success: true } never)
            return $"the text before this code block says \"{never.Value}\"; if the block must not run, remove its language tag; "
                + "otherwise, reword the text";
        if (_headings.Find(h => Aside().IsMatch(h.Name)) is { Name: { } aside })
            return $"this block is under \"{aside}\"; remove its language tag if it is not a step";
        if (_headings.Find(h => _alternatives.Contains(h.Name)) is { Name: { } one })
            return $"\"{one}\" and the other sections at the same level would all run; to let the operator choose one, add a parent "
                + "heading that ends with a question mark";
        if (_entered is { } entered && !hasPlace && !(hasAccount && Account().IsMatch(entered)))
            return $"the target is unclear because an earlier block runs `{entered}`; add `# hosts:` or `# become:` at the top of this block";
        return null;
    }

    /// <summary>Records whether the script opens or exits a shell on another host, as another user or in a container.</summary>
    public void Follow(string script)
    {
        if (script.Split('\n').Any(l => l.Trim() is "exit" or "logout")) _entered = null;
        _entered = PageWords.Enters(script) ?? _entered;
    }

    private static bool AreSeveral(List<string> neighbours, string name, Regex kind) =>
        kind.IsMatch(name) && neighbours.Where(n => kind.IsMatch(n)).Skip(1).Any();

    [GeneratedRegex(
        @"\b(never|do not|don't|must not|mustn't|should not|shouldn't|avoid)( ever)? (run|running|use|using|do|doing|execute|type|try|apply|copy)\b|\b(bad|wrong) (command|example|way)\b",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Forbidden();

    [GeneratedRegex(@"^(appendix|see also|references?|background|faq)\b", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Aside();

    [GeneratedRegex(@"^(option|alternative|variant|method|approach|plan) ([a-z]|\d+)\b", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Option();

    [GeneratedRegex(@"^(in |on |for )?(dev|development|test|testing|qa|uat|staging|stage|prod|production|live)( environment| cluster)?$",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Environment();

    [GeneratedRegex(@"^(sudo|su)\b", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Account();
}
