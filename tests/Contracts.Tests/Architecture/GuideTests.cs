using System.Text.RegularExpressions;

namespace Cavra.Actors.Contracts.Architecture;

/// <summary>Checks that the tests named in the guides exist and that links resolve.</summary>
public partial class GuideTests
{
    [Fact]
    public void EveryThreat_NamesTestsThatExist()
    {
        var tests = SourceTree
            .Files("tests")
            .SelectMany(SourceTree.Lines)
            .SelectMany(l => TestMethod().Matches(l))
            .Select(m => m.Groups["name"].Value)
            .ToHashSet(StringComparer.Ordinal);
        var threats = File.ReadLines(Path.Combine(SourceTree.Root, "docs/guides/security.md"))
            .SkipWhile(l => l != "## Threats")
            .Where(l => l.StartsWith("| ", StringComparison.Ordinal) && !l.StartsWith("| Threat |", StringComparison.Ordinal))
            .ToList();
        threats.Count.ShouldBeGreaterThan(15);
        foreach (var threat in threats)
        {
            var named = Quoted().Matches(threat.Split('|')[3]).Select(m => m.Groups["name"].Value).ToList();
            named.ShouldNotBeEmpty(threat);
            named.ShouldAllBe(name => tests.Any(t => t == name || t.StartsWith(name + "_", StringComparison.Ordinal)), threat);
        }
    }

    [Fact]
    public void LinksBetweenPages_LeadSomewhere()
    {
        var wrong = new List<string>();
        foreach (
            var page in Directory
                .EnumerateFiles(Path.Combine(SourceTree.Root, "docs"), "*.md", SearchOption.AllDirectories)
                .Append(Path.Combine(SourceTree.Root, "README.md"))
        )
        {
            foreach (
                var link in Link()
                    .Matches(File.ReadAllText(page))
                    .Select(m => m.Groups["to"].Value)
                    .Where(l => !l.Contains("://", StringComparison.Ordinal) && !l.EndsWith(".png", StringComparison.Ordinal))
            )
            {
                var (file, heading) = link.Split('#') is [var f, var h] ? (f, h) : (link, null);
                var target = file.Length == 0 ? page : Path.GetFullPath(file, Path.GetDirectoryName(page)!);
                if (!Path.Exists(target) || (heading is not null && !Headings(target).Contains(heading, StringComparer.Ordinal)))
                    wrong.Add($"{Path.GetRelativePath(SourceTree.Root, page)}: {link}");
            }
        }

        wrong.ShouldBeEmpty();
    }

    // Follows GitHub's anchor rules: lowercase, spaces become hyphens, and punctuation is removed.
    private static IEnumerable<string> Headings(string page) =>
        File.ReadLines(page)
            .Where(l => l.StartsWith('#'))
            .Select(l => NoAnchor().Replace(l.TrimStart('#').Trim().ToLowerInvariant(), "").Replace(' ', '-'));

    [GeneratedRegex(@"\b(?:Task|void) (?<name>[A-Z][A-Za-z0-9]*_\w+)\(", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex TestMethod();

    [GeneratedRegex("`(?<name>[^`]+)`", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex Quoted();

    [GeneratedRegex(@"\]\((?<to>[^)\s]+)\)", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex Link();

    [GeneratedRegex(@"[^\w\- ]", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex NoAnchor();
}
