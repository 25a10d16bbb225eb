using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>
/// What makes it doubtful that a block of a page is to run, there and in any case. A runbook with such a block cannot be stored: its author says
/// what is meant.
/// </summary>
internal sealed partial class PageDoubts
{
    private readonly List<(int Level, string Name)> _headings = [];
    private readonly HashSet<string> _alternatives = new(StringComparer.Ordinal);

    // The command that entered another machine, account or container: nobody can tell where those behind it belong.
    private string? _entered;

    /// <summary>Reads the page's headings, of which neighbours may be alternatives.</summary>
    /// <param name="headings">Levels and names, in the order of the page.</param>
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

    /// <summary>A heading begins.</summary>
    public void Begin(int level, string name)
    {
        _headings.RemoveAll(h => h.Level >= level);
        _headings.Add((level, name));
    }

    /// <summary>Why it is doubtful that a block runs; null when it is not.</summary>
    /// <param name="before">The text right before it.</param>
    /// <param name="hasPlace">Whether the block names its hosts.</param>
    /// <param name="hasAccount">Whether the block names the account that it becomes.</param>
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

    /// <summary>Notes where a script leaves its reader.</summary>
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
