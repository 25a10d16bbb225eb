using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>Uses ordinary files as a stand-in for a cgroup v2 folder.</summary>
public sealed class CgroupControllerTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-cgroup-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void EnableSubtreeControllers_CpusetIsEnabled_EnablesCpu()
    {
        File.WriteAllText($"{_folder}/cgroup.controllers", "cpuset cpu memory pids\n");
        File.WriteAllText($"{_folder}/cgroup.subtree_control", "cpuset memory pids\n");

        CgroupHierarchy.EnableSubtreeControllers(_folder);

        File.ReadAllText($"{_folder}/cgroup.subtree_control").ShouldBe("+cpu");
    }
}
