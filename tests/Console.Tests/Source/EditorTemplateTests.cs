using Cavra.Actors.Runbooks.Loading;

namespace Cavra.Actors.ConsoleTests.Source;

/// <summary>Verifies that each of the editor's starter templates can be saved without changes.</summary>
[Trait("Tier", "Fast")]
public sealed class EditorTemplateTests
{
    public static TheoryData<string> TemplateFiles { get; } =
        [.. Directory.EnumerateFiles(Path.Combine(ConsoleToolRunner.ConsoleDirectory, "src", "runbooks", "templates")).Select(f => Path.GetFileName(f)!)];

    [Theory]
    [MemberData(nameof(TemplateFiles))]
    public async Task Load_EditorTemplate_HasNoProblems(string file)
    {
        var text = await File.ReadAllTextAsync(Path.Combine(ConsoleToolRunner.ConsoleDirectory, "src", "runbooks", "templates", file));
        RunbookLoader.Load(text, RunbookFormat.Yaml).Problems.ShouldBeEmpty();
    }
}
