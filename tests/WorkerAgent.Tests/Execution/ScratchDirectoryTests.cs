using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

public sealed class ScratchDirectoryTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("cavra-scratch-");

    [Fact]
    public async Task CreateMount_CachedFolder_CreatesCopyInAssignmentFilesFolder()
    {
        var step = HostStepFactory.CreateSshStep([], ["true"], Path.Combine(_root.FullName, "work"), []);
        var folder = _root.CreateSubdirectory("folder").FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "run.sh"), "true\n", CancellationToken.None);
        step = await HostStepFactory.CacheFolderAsync(HostStepFactory.AddFolder(step, folder));
        using var scratch = new ScratchDirectory();

        scratch.CreateMount(step, "/tmp/folder", null);

        Directory.GetDirectories(step.FilesFolder!, "copy-*").ShouldHaveSingleItem();
    }

    public void Dispose() => _root.Delete(recursive: true);
}
