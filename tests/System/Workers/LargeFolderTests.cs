using System.Security.Cryptography;
using Cavra.Actors.SystemTests.Sessions;

namespace Cavra.Actors.SystemTests.Workers;

/// <summary>Applies a folder that is too large for a single upload, and runs a command in it.</summary>
[Collection(DefaultInstallationCollection.Name)]
public sealed class LargeFolderTests(DefaultInstallationFixture fixture) : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-folder-").FullName;

    [Fact]
    public async Task RunbookApply_FolderInParts_CommandReadsTheSameContent()
    {
        var content = RandomNumberGenerator.GetBytes(12 << 20);
        await File.WriteAllBytesAsync(Path.Combine(Directory.CreateDirectory(Path.Combine(_folder, "files")).FullName, "large"), content);
        await File.WriteAllTextAsync(Path.Combine(_folder, "rb.yaml"), $$$"""
            runbook_id: rb-large-folder
            title: Large folder
            steps:
              - {name: Verify, folder: files, command: [sha256sum, large], expect: {stdout_matches: "^{{{Convert.ToHexStringLower(SHA256.HashData(content))}}}"}}
            """);

        await SystemTestCliRunner.RunSuccessfulCommandAsync(fixture.Processes, _folder, "runbook", "apply", "rb.yaml", "--as", "admin");
        var events = await fixture.Client.WaitForEndAsync(await fixture.Client.StartSessionAsync("FOLDER-1", "rb-large-folder", "dev-flex"));

        events[^1]["event"]!.GetValue<string>().ShouldBe("session.completed", string.Join('\n', events.TakeLast(6).Select(e => e.ToJsonString())));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
