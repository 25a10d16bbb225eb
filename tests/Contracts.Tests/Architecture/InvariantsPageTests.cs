using System.Text.RegularExpressions;

namespace Cavra.Actors.Contracts.Architecture;

/// <summary>Checks the invariant IDs in docs/internals/invariants.md against the ID prefixes of test names.</summary>
public sealed partial class InvariantsPageTests
{
    [Fact]
    public void InvariantsPage_DocumentedIds_MatchTestNamePrefixes()
    {
        var documentedIds = InvariantRowRegex().Matches(File.ReadAllText(Path.Combine(SourceTree.Root, "docs/internals/invariants.md"))).Select(m => m.Groups["id"].Value).ToList();
        var testedIds = Directory.EnumerateFiles(Path.Combine(SourceTree.Root, "tests"), "*.cs", SearchOption.AllDirectories)
            .Where(file => !file.Contains("node_modules", StringComparison.Ordinal))
            .SelectMany(file => InvariantTestRegex().Matches(File.ReadAllText(file)).Select(m => m.Groups["id"].Value))
            .Distinct().Order(StringComparer.Ordinal);

        documentedIds.ShouldBe(testedIds);
    }

    [GeneratedRegex(@"^\| (?<id>[A-F]\d\d) \|", RegexOptions.Multiline | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex InvariantRowRegex();

    [GeneratedRegex(@"\b(void|Task) (?<id>[A-F]\d\d)_", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex InvariantTestRegex();
}
