namespace Cavra.Actors.Contracts.Architecture;

/// <summary>Checks file length, line width and folder names, and that tests never sleep.</summary>
public class SizeTests
{
    [Theory]
    [InlineData("src", 400)]
    [InlineData("bench", 400)]
    [InlineData("tests", 500)]
    public void File_StaysBelowItsHardStop(string folder, int limit) =>
        SourceTree.Files(folder).Select(f => (File: f, SourceTree.Lines(f).Length)).Where(f => f.Length > limit).ShouldBeEmpty();

    /// <summary>
    /// Enforces the line width from .editorconfig, which no analyzer checks. String literals do not count, so they can stay on one line and
    /// remain searchable.
    /// </summary>
    [Theory]
    [InlineData("src")]
    [InlineData("bench")]
    [InlineData("tests")]
    public void Line_FitsItsWidth(string folder) => SourceTree.Files(folder).SelectMany(TooWide).ShouldBeEmpty();

    private static IEnumerable<string> TooWide(string file)
    {
        var inText = false;
        foreach (var (at, line) in SourceTree.Lines(file).Index())
        {
            var wasInText = inText;
            inText ^= line.Split("\"\"\"").Length % 2 == 0;
            var text = line.LastIndexOf('"') - line.IndexOf('"', StringComparison.Ordinal);
            if (!wasInText && line.Length - text > 150)
                yield return $"{file}:{at + 1}";
        }
    }

    [Fact]
    public void Tests_NeverSleep() =>
        SourceTree
            .Mentions(
                SourceTree
                    .Files("tests")
                    .Where(f =>
                        !f.EndsWith("/SizeTests.cs", StringComparison.Ordinal) && !f.EndsWith("/GrainCodeTests.cs", StringComparison.Ordinal)
                    ),
                "Task.Delay(",
                "Thread.Sleep("
            )
            .Where(m => !IsVirtual(m))
            .ShouldBeEmpty();

    // A delay that takes a time provider elapses in virtual time, so it is allowed.
    private static bool IsVirtual(string mention) =>
        mention.Split(':') is [var file, var line, ..] && SourceTree.Lines(file)[int.Parse(line) - 1] is var code
        && (code.Contains(", time)", StringComparison.OrdinalIgnoreCase) || code.Contains(", host.Time)", StringComparison.Ordinal));

    [Fact]
    public void Folders_AreNamedForTheDomain()
    {
        string[] kinds = ["Helpers", "Utils", "Managers", "Common", "Models", "Services", "Misc"];
        SourceTree.Files("src").Where(f => f.Split('/')[..^1].Intersect(kinds, StringComparer.OrdinalIgnoreCase).Any()).ShouldBeEmpty();
    }
}
