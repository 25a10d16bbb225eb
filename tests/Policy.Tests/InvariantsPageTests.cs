using System.Text.RegularExpressions;

namespace Cavra.Actors;

/// <summary>Checks the invariant IDs in docs/internals/invariants.md against the ID prefixes of test names.</summary>
public sealed partial class InvariantsPageTests
{
    [Fact]
    public void EachRow_HasTests_AndEachTestsIdARow()
    {
        var rows = Row().Matches(File.ReadAllText(Repository.File("docs/internals/invariants.md"))).Select(m => m.Groups["id"].Value).ToList();
        var tests = Directory.EnumerateFiles(Repository.File("tests"), "*.cs", SearchOption.AllDirectories)
            .Where(file => !file.Contains("node_modules", StringComparison.Ordinal))
            .SelectMany(file => Test().Matches(File.ReadAllText(file)).Select(m => m.Groups["id"].Value))
            .Distinct().Order(StringComparer.Ordinal);

        rows.ShouldBe(tests);
    }

    [GeneratedRegex(@"^\| (?<id>[A-F]\d\d) \|", RegexOptions.Multiline | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Row();

    [GeneratedRegex(@"\b(void|Task) (?<id>[A-F]\d\d)_", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Test();
}
