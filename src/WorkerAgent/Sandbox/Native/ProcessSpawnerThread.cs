using System.Collections.Concurrent;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>
/// Starts all child processes from one thread that lives as long as the process. Linux sends the parent-death signal when the starting
/// thread exits, so a child started from a pool thread would be killed when the pool shrinks. A root worker starts children as the step's
/// user in the <see cref="MountStagingArea"/> namespace, inside a <see cref="ThreadIdentityScope"/> so that other work on the thread is
/// unaffected.
/// </summary>
internal sealed class ProcessSpawnerThread : IDisposable
{
    // Enough for every start that can be pending, because a worker holds at most 512 sessions (`max_concurrency` plus `max_waiting`).
    private const int Capacity = 1024;
    private readonly BlockingCollection<Action> _workQueue = new(Capacity);

    private ProcessSpawnerThread()
    {
        CoreDumpPolicy.ExcludeMemoryIfHardLimitIsZero();
        var thread = new Thread(ProcessWorkQueue) { IsBackground = true, Name = "cavra-spawner" };
        thread.Start();
    }

    /// <summary>The process-wide instance. Never dispose it: ending its thread would kill every sandbox.</summary>
    internal static ProcessSpawnerThread Shared { get; } = new();

    /// <summary>Starts a program and returns its process ID.</summary>
    /// <param name="user">The user to run as, or null for this process's user.</param>
    /// <param name="appArmorProfile">The AppArmor profile to start under, or null to inherit this process's profile.</param>
    internal Task<int> SpawnProcessAsync(
        string path,
        IReadOnlyList<string> argv,
        IReadOnlyList<string> environment,
        IReadOnlyList<SafeFileHandle> descriptors,
        StepUser? user = null,
        string? appArmorProfile = null
    ) =>
        RunOnThreadAsync(() =>
        {
            using var scope = new ThreadIdentityScope().WithMountNamespace(user is null ? null : MountStagingArea.GetOrCreateShared().MountNamespace)
                .WithUser(user);
            if (appArmorProfile is not null)
                AppArmorProfileManager.SetExecProfile(scope, appArmorProfile);
            return PosixSpawnInvoker.SpawnProcess(path, argv, environment, descriptors, scope);
        });

    /// <summary>Runs a function on the spawner thread and returns its result.</summary>
    internal Task<T> RunOnThreadAsync<T>(Func<T> action)
    {
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        _workQueue.Add(() =>
        {
            try
            {
                result.SetResult(action());
            }
            catch (Exception error)
            {
                result.SetException(error);
            }
        });
        return result.Task;
    }

    public void Dispose() => _workQueue.Dispose();

    private void ProcessWorkQueue()
    {
        foreach (var work in _workQueue.GetConsumingEnumerable())
            work();
    }
}
