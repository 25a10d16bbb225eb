using System.Text.RegularExpressions;

namespace Cavra.Actors.Contracts.Architecture;

/// <summary>Checks that the tests named in the guides exist and that links resolve.</summary>
public partial class GuideTests
{
    [Fact]
    public void SecurityGuide_EveryThreat_NamesExistingTests()
    {
        var tests = SourceTree
            .ListFiles("tests")
            .SelectMany(SourceTree.ReadLines)
            .SelectMany(l => TestMethodRegex().Matches(l))
            .Select(m => m.Groups["name"].Value)
            .ToHashSet(StringComparer.Ordinal);
        var threats = ReadThreatRows("docs/internals/invariants.md");
        threats.Select(t => t.Split('|')[1]).ShouldBe(ReadThreatRows("docs/guides/security.md").Select(t => t.Split('|')[1]));
        threats.Count.ShouldBeGreaterThan(15);
        foreach (var threat in threats)
        {
            var namedTests = InlineCodeRegex().Matches(threat.Split('|')[2]).Select(m => m.Groups["name"].Value).ToList();
            namedTests.ShouldNotBeEmpty(threat);
            namedTests.ShouldAllBe(name => tests.Any(t => t == name || t.StartsWith(name + "_", StringComparison.Ordinal)), threat);
        }
    }

    [Fact]
    public void Docs_RelativeLinks_Resolve()
    {
        var brokenLinks = new List<string>();
        foreach (
            var page in Directory
                .EnumerateFiles(Path.Combine(SourceTree.Root, "docs"), "*.md", SearchOption.AllDirectories)
                .Concat(Directory.EnumerateFiles(SourceTree.Root, "*.md"))
        )
        {
            foreach (
                var link in MarkdownLinkRegex()
                    .Matches(File.ReadAllText(page))
                    .Select(m => m.Groups["to"].Value)
                    .Where(l => !l.Contains("://", StringComparison.Ordinal) && !l.EndsWith(".png", StringComparison.Ordinal))
            )
            {
                if (!LinkExists(page, link))
                    brokenLinks.Add($"{Path.GetRelativePath(SourceTree.Root, page)}: {link}");
            }
        }

        brokenLinks.ShouldBeEmpty();
    }

    private static bool LinkExists(string page, string link)
    {
        var (file, heading) = link.Split('#') is [var f, var h] ? (f, h) : (link, null);
        var target = file.Length == 0 ? page : Path.GetFullPath(file, Path.GetDirectoryName(page)!);
        return Path.Exists(target) && (heading is null || ReadHeadingAnchors(target).Contains(heading, StringComparer.Ordinal));
    }

    private static List<string> ReadThreatRows(string page) =>
        [
            .. File.ReadLines(Path.Combine(SourceTree.Root, page))
                .SkipWhile(l => l != "## Threats")
                .Where(l => l.StartsWith("| ", StringComparison.Ordinal) && !l.StartsWith("| Threat |", StringComparison.Ordinal)),
        ];

    // Follows GitHub's anchor rules: lowercase, spaces become hyphens, and punctuation is removed.
    private static IEnumerable<string> ReadHeadingAnchors(string page) =>
        File.ReadLines(page)
            .Where(l => l.StartsWith('#'))
            .Select(l => NonAnchorCharacterRegex().Replace(l.TrimStart('#').Trim().ToLowerInvariant(), "").Replace(' ', '-'));

    [GeneratedRegex(@"\b(?:Task|void) (?<name>[A-Z][A-Za-z0-9]*_\w+)\(", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex TestMethodRegex();

    [GeneratedRegex("`(?<name>[^`]+)`", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex InlineCodeRegex();

    [GeneratedRegex(@"\]\((?<to>[^)\s]+)\)", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex MarkdownLinkRegex();

    [GeneratedRegex(@"[^\w\- ]", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex NonAnchorCharacterRegex();
}
