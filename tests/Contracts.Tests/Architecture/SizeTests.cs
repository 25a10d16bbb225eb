namespace Cavra.Actors.Contracts.Architecture;

/// <summary>Checks file length, line width and folder names, and that tests never sleep.</summary>
public class SizeTests
{
    [Theory]
    [InlineData("src", 400)]
    [InlineData("bench", 400)]
    [InlineData("tests", 500)]
    public void SourceFile_LineCount_IsWithinLimit(string folder, int limit) =>
        SourceTree.ListFiles(folder).Select(f => (File: f, SourceTree.ReadLines(f).Length)).Where(f => f.Length > limit).ShouldBeEmpty();

    /// <summary>
    /// Enforces the line width from .editorconfig, which no analyzer checks. String literals do not count, so they can stay on one line and
    /// remain searchable.
    /// </summary>
    [Theory]
    [InlineData("src")]
    [InlineData("bench")]
    [InlineData("tests")]
    public void SourceLine_Width_IsWithinLimit(string folder) => SourceTree.ListFiles(folder).SelectMany(FindOverlongLines).ShouldBeEmpty();

    private static IEnumerable<string> FindOverlongLines(string file)
    {
        var inRawString = false;
        foreach (var (index, line) in SourceTree.ReadLines(file).Index())
        {
            var wasInRawString = inRawString;
            inRawString ^= line.Split("\"\"\"").Length % 2 == 0;
            var literalLength = line.LastIndexOf('"') - line.IndexOf('"', StringComparison.Ordinal);
            if (!wasInRawString && line.Length - literalLength > 150)
                yield return $"{file}:{index + 1}";
        }
    }

    [Fact]
    public void TestCode_Waiting_NeverSleepsInRealTime() =>
        SourceTree
            .FindOccurrences(
                SourceTree
                    .ListFiles("tests")
                    .Where(f =>
                        !f.EndsWith("/SizeTests.cs", StringComparison.Ordinal) && !f.EndsWith("/GrainCodeTests.cs", StringComparison.Ordinal)
                    ),
                "Task.Delay(",
                "Thread.Sleep("
            )
            .Where(m => !IsVirtualTimeDelay(m))
            .ShouldBeEmpty();

    // A delay that takes a time provider elapses in virtual time, so it is allowed.
    private static bool IsVirtualTimeDelay(string mention) =>
        mention.Split(':') is [var file, var line, ..] && SourceTree.ReadLines(file)[int.Parse(line) - 1] is var code
        && (code.Contains(", time)", StringComparison.OrdinalIgnoreCase) || code.Contains(", host.Time)", StringComparison.Ordinal));

    [Fact]
    public void SourceFolders_Names_AreNotGeneric()
    {
        string[] genericNames = ["Helpers", "Utils", "Managers", "Common", "Models", "Services", "Misc"];
        SourceTree.ListFiles("src").Where(f => f.Split('/')[..^1].Intersect(genericNames, StringComparer.OrdinalIgnoreCase).Any()).ShouldBeEmpty();
    }
}
