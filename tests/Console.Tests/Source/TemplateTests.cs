using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.ConsoleTests.Source;

/// <summary>Verifies that each of the editor's starter templates can be saved without changes.</summary>
[Trait("Tier", "Fast")]
public sealed class TemplateTests
{
    public static TheoryData<string> Files { get; } =
        [.. Directory.EnumerateFiles(Path.Combine(Tools.Folder, "src", "runbooks", "templates")).Select(f => Path.GetFileName(f)!)];

    [Theory]
    [MemberData(nameof(Files))]
    public async Task Template_IsAValidRunbook(string file)
    {
        var text = await File.ReadAllTextAsync(Path.Combine(Tools.Folder, "src", "runbooks", "templates", file));
        RunbookLoader.Load(text, RunbookFormat.Yaml).Problems.ShouldBeEmpty();
    }
}
