using Cavra.Actors.Testing.Facts;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Tests.Assignments;

public sealed class WorkFolderManagerTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-work-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>
    /// A step on several hosts creates the folder concurrently, and a worker can be killed between creating the folder and changing its
    /// owner.
    /// </summary>
    [RootFact("gives folders away")]
    public void CreateFolder_FolderAlreadyExists_SetsStepUserAsOwner()
    {
        var folder = Directory.CreateDirectory(Path.Combine(_folder, "asg-1-1")).FullName;

        WorkFolderManager.CreateFolder(folder, StepUser.DefaultId);

        LinuxFileStatus.FromPath(folder).UserId.ShouldBe(StepUser.DefaultId);
    }
}
