using System.Text.RegularExpressions;

namespace Cavra.Actors.Contracts.Architecture;

/// <summary>Checks that a test is left to the nightly run only while the tests that cover it still run every time.</summary>
public sealed partial class NightlyCoverageTests
{
    [Fact]
    public void CoveredBy_EachNamedTest_ExistsAndIsNotNightly()
    {
        // The file of a partial class starts with the class's name.
        var tests = SourceTree.ListFiles("tests")
            .SelectMany(file => CreateTestRegex().Matches(string.Join('\n', SourceTree.ReadLines(file))).Select(match => (
                Name: $"{Path.GetFileName(file).Split('.')[0]}.{match.Groups["method"].Value}",
                Covering: match.Groups["covering"].Captures.Select(capture => capture.Value).ToList())))
            .ToList();

        var named = tests.SelectMany(test => test.Covering).ToList();

        named.ShouldNotBeEmpty();
        named.Except(tests.Where(test => test.Covering.Count == 0).Select(test => test.Name)).ShouldBeEmpty();
    }

    [GeneratedRegex(
        """(\[CoveredBy\((\s*"(?<covering>[^"]+)",?)+\)\][\s\S]*?)?^ +public (async Task|Task|void) (?<method>\w+)\(""",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        10_000)]
    private static partial Regex CreateTestRegex();
}
