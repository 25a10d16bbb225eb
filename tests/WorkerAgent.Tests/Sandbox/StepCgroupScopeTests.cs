using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Testing;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>
/// Tests the removal of a step's cgroup in the machine's real hierarchy. A nested cgroup blocks the removal, which simulates a process that
/// does not exit.
/// </summary>
public sealed class StepCgroupScopeTests : IDisposable
{
    private readonly ManualTimeProvider _time = new();
    private readonly CgroupHierarchy? _hierarchy = CgroupHierarchy.CreateIfSupported($"{CgroupHierarchy.GetFolderName(Environment.ProcessId)}-{Guid.NewGuid():N}").Tree;

    public void Dispose() => _hierarchy?.RemoveFolders();

    [Fact]
    public async Task E10_TryKillAndRemove_EmptiesJustBeforeTimeout_ReturnsTrue()
    {
        var (scope, blockers) = CreateBlockedScope();
        var removal = Task.Run(() => scope.TryKillAndRemoveAsync(_time));

        await AdvanceUntilAsync(SandboxedProcess.KillTimeout - TimeSpan.FromSeconds(1), removal);
        removal.IsCompleted.ShouldBeFalse("the processes have a second left");
        foreach (var folder in blockers) Directory.Delete(folder);
        await AdvanceUntilAsync(TimeSpan.FromSeconds(1), removal);

        (await removal).ShouldBeTrue();
    }

    [Fact]
    public async Task E10_TryKillAndRemove_NeverEmpties_ReturnsFalse()
    {
        var (scope, blockers) = CreateBlockedScope();
        var removal = Task.Run(() => scope.TryKillAndRemoveAsync(_time));

        await AdvanceUntilAsync(SandboxedProcess.KillTimeout + TimeSpan.FromSeconds(1), removal);

        (await removal).ShouldBeFalse();
        foreach (var folder in blockers) Directory.Delete(folder);
        scope.TryRemove().ShouldBeTrue();
    }

    private (StepCgroupScope Scope, string[] Held) CreateBlockedScope()
    {
        Assert.SkipWhen(_hierarchy is null, "control groups are not writable");
        var scope = StepCgroupScope.Create(_hierarchy, "step-1", SandboxProfile.FindByName("prod-critical")!.Limits);
        string[] blockers = [.. _hierarchy.Folders.Values.Distinct().Select(folder => $"{folder}/step-1/held")];
        foreach (var folder in blockers) Directory.CreateDirectory(folder);
        return (scope, blockers);
    }

    // Each timer is the delay before the next removal attempt. The clock advances only by firing those timers.
    private async Task AdvanceUntilAsync(TimeSpan maxDuration, Task completion)
    {
        for (var end = _time.GetUtcNow() + maxDuration; _time.GetUtcNow() < end && !completion.IsCompleted;)
            if (!_time.TryFireNextTimer()) await Task.Yield();
    }
}
