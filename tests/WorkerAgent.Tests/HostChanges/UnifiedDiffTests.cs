using Cavra.Actors.Hosts.Diffs;
using Cavra.Actors.Testing;

namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

public sealed class UnifiedDiffTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-diff-").FullName;

    [Fact]
    public async Task FormatHunks_GeneratedEdits_GitAppliesThem()
    {
        var random = new Random(1);
        var expected = new Dictionary<string, string>();
        var patch = "";
        for (var index = 0; index < 60; index++)
        {
            var lines = Enumerable.Range(0, index % 20 == 0 ? 3000 : 1 + random.Next(30)).Select(_ => $"{random.Next(5000)}").ToList();
            var before = string.Join('\n', lines) + (random.Next(3) == 0 ? "" : "\n");
            lines.RemoveAt(random.Next(lines.Count));
            lines.Insert(random.Next(lines.Count + 1), "added");
            var after = expected[$"f{index}"] = string.Join('\n', lines) + (random.Next(3) == 0 ? "" : "\n");
            File.WriteAllText(Path.Combine(_folder, $"f{index}"), before);
            UnifiedDiff.ListChangedLines(before, after).Count.ShouldBeLessThanOrEqualTo(6);
            patch += $"--- a/f{index}\n+++ b/f{index}\n{UnifiedDiff.FormatHunks(before, after, hasContext: true)}";
        }

        File.WriteAllText(Path.Combine(_folder, "patch"), patch);
        await SetupProgramRunner.RunAsync(_folder, "git", "apply", "patch");

        foreach (var (name, text) in expected)
            File.ReadAllText(Path.Combine(_folder, name)).ShouldBe(text);
    }

    /// <summary>Each of these edits has several shortest diffs. A waiting approval is bound to the one that it showed (ADR 58).</summary>
    [Theory]
    [InlineData("a\nb\n", "b\na\n", "-a\n+a\n")]
    [InlineData("a\nb\nc\n", "c\nb\na\n", "-a\n-b\n+b\n+a\n")]
    public void ListChangedLines_AmbiguousEdit_KeepsItsAlignment(string before, string after, string expected) =>
        string.Concat(UnifiedDiff.ListChangedLines(before, after)).ShouldBe(expected);

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
