using System.Collections.Concurrent;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>
/// Starts all child processes from one thread that lives as long as the process. Linux sends the parent-death signal when the starting
/// thread exits, so a child started from a pool thread would be killed when the pool shrinks. A root worker starts children as the step's
/// user in the <see cref="MountStage"/> namespace, inside a <see cref="ThreadIdentityScope"/> so that other work on the thread is
/// unaffected.
/// </summary>
internal sealed class Spawner : IDisposable
{
    // Enough for every start that can be pending, because a worker holds at most 512 sessions (`max_concurrency` plus `max_waiting`).
    private const int Capacity = 1024;
    private readonly BlockingCollection<Action> _work = new(Capacity);

    private Spawner()
    {
        CoreDumps.LeaveMemoryOutWhereLimitIsZero();
        var thread = new Thread(Run) { IsBackground = true, Name = "cavra-spawner" };
        thread.Start();
    }

    /// <summary>The process-wide instance. Never dispose it: ending its thread would kill every sandbox.</summary>
    internal static Spawner Shared { get; } = new();

    /// <summary>Starts a program and returns its process ID.</summary>
    /// <param name="user">The user to run as, or null for this process's user.</param>
    /// <param name="label">The AppArmor profile to start under, or null to inherit this process's profile.</param>
    internal Task<int> Start(
        string path,
        IReadOnlyList<string> argv,
        IReadOnlyList<string> environment,
        IReadOnlyList<SafeFileHandle> descriptors,
        StepUser? user = null,
        string? label = null
    ) =>
        Run(() =>
        {
            using var trip = new ThreadIdentityScope().In(user is null ? null : MountStage.Shared().Where).As(user);
            if (label is not null)
                AppArmor.LabelStart(trip, label);
            return SpawnCall.Start(path, argv, environment, descriptors, trip);
        });

    /// <summary>Runs a function on the spawner thread and returns its result.</summary>
    internal Task<T> Run<T>(Func<T> action)
    {
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        _work.Add(() =>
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

    public void Dispose() => _work.Dispose();

    private void Run()
    {
        foreach (var work in _work.GetConsumingEnumerable())
            work();
    }
}
