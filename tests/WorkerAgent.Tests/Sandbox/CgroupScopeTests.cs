using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Testing;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>
/// Tests the removal of a step's cgroup in the machine's real hierarchy. A nested cgroup blocks the removal, which simulates a process that
/// does not exit.
/// </summary>
public sealed class CgroupScopeTests : IDisposable
{
    private readonly ManualTimeProvider _time = new();
    private readonly CgroupHierarchy? _tree = CgroupHierarchy.CreateIfSupported($"{CgroupHierarchy.GetFolderName(Environment.ProcessId)}-{Guid.NewGuid():N}").Tree;

    public void Dispose() => _tree?.RemoveFolders();

    [Fact]
    public async Task E10_GroupThatEmptiesLate_IsRemoved_AsLongAsItsProcessesMayTake()
    {
        var (scope, held) = Held();
        var clearing = Task.Run(() => scope.TryKillAndRemoveAsync(_time));

        await Pass(SandboxedProcess.KillTimeout - TimeSpan.FromSeconds(1), clearing);
        clearing.IsCompleted.ShouldBeFalse("the processes have a second left");
        foreach (var folder in held) Directory.Delete(folder);
        await Pass(TimeSpan.FromSeconds(1), clearing);

        (await clearing).ShouldBeTrue();
    }

    [Fact]
    public async Task E10_GroupThatDoesNotEmpty_IsSaid()
    {
        var (scope, held) = Held();
        var clearing = Task.Run(() => scope.TryKillAndRemoveAsync(_time));

        await Pass(SandboxedProcess.KillTimeout + TimeSpan.FromSeconds(1), clearing);

        (await clearing).ShouldBeFalse();
        foreach (var folder in held) Directory.Delete(folder);
        scope.TryRemove().ShouldBeTrue();
    }

    private (StepCgroupScope Scope, string[] Held) Held()
    {
        Assert.SkipWhen(_tree is null, "control groups are not writable");
        var scope = StepCgroupScope.Create(_tree, "step-1", SandboxProfile.FindByName("prod-critical")!.Limits);
        string[] held = [.. _tree.Folders.Values.Distinct().Select(folder => $"{folder}/step-1/held")];
        foreach (var folder in held) Directory.CreateDirectory(folder);
        return (scope, held);
    }

    // Each timer is the delay before the next removal attempt. The clock advances only by firing those timers.
    private async Task Pass(TimeSpan span, Task until)
    {
        for (var end = _time.GetUtcNow() + span; _time.GetUtcNow() < end && !until.IsCompleted;)
            if (!_time.FireNext()) await Task.Yield();
    }
}
