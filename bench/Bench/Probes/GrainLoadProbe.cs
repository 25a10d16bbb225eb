using System.Collections.Concurrent;
using System.Diagnostics;
using System.Reflection;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Hosting;

namespace Cavra.Actors.Bench.Probes;

/// <summary>The work that the grains of one type have done since the server started. Times are in nanoseconds.</summary>
/// <param name="Exclusive">
/// The time during which an activation could serve no other call: the whole duration of a call that does not interleave, and the CPU time
/// of the turns of a call that does.
/// </param>
/// <param name="Background">The CPU time that the calls used outside the grain's turns, such as on planning threads.</param>
internal sealed record GrainLoad(long Calls, long Exclusive, long Background);

/// <summary>Runs inside a server, measures its grain calls, and keeps the totals for each grain type in a file.</summary>
internal sealed class GrainLoadProbe : BackgroundService, IIncomingGrainCallFilter
{
    internal const string FileName = "grain-load.json";
    internal static readonly TimeSpan WriteInterval = TimeSpan.FromMilliseconds(250);

    private const int ThreadCpuClock = 3;

    // The runtime reports every time that a thread starts or stops working for a call, including after each await.
    private static readonly AsyncLocal<MeasuredCall?> CurrentCall = new(OnCurrentCallChanged);

    [ThreadStatic]
    private static (MeasuredCall Call, bool IsTurn, long StartedAt)? _slice;

    private readonly ConcurrentDictionary<GrainType, Counters> _counters = new();
    private readonly ConcurrentDictionary<(Type Grain, MethodInfo Method), bool> _interleaves = new();

    public async Task Invoke(IIncomingGrainCallContext context)
    {
        var counters = _counters.GetOrAdd(context.TargetId.Type, static _ => new());
        var interleaves = _interleaves.GetOrAdd((context.Grain.GetType(), context.InterfaceMethod), static key =>
            key.Grain.IsDefined(typeof(ReentrantAttribute)) || key.Method.IsDefined(typeof(AlwaysInterleaveAttribute)));
        Interlocked.Increment(ref counters.Calls);
        CurrentCall.Value = new(counters, TaskScheduler.Current, interleaves);
        var startedAt = Stopwatch.GetTimestamp();
        try
        {
            await context.Invoke();
        }
        finally
        {
            if (!interleaves) Interlocked.Add(ref counters.Exclusive, (long)Stopwatch.GetElapsedTime(startedAt).TotalNanoseconds);
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var path = Path.Combine(Environment.GetEnvironmentVariable("CAVRA_DATA")!, FileName);
        using var timer = new PeriodicTimer(WriteInterval);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            var totals = _counters.ToDictionary(c => c.Key.ToString()!, c => new GrainLoad(c.Value.Calls, c.Value.Exclusive, c.Value.Background));
            await File.WriteAllTextAsync(path + ".new", JsonSerializer.Serialize(totals), stoppingToken);
            File.Move(path + ".new", path, overwrite: true);
        }
    }

    private static void OnCurrentCallChanged(AsyncLocalValueChangedArgs<MeasuredCall?> change)
    {
        var now = GetThreadCpuTime();
        if (_slice is var (call, isTurn, startedAt))
        {
            if (!isTurn) Interlocked.Add(ref call.Counters.Background, now - startedAt);
            else if (call.Interleaves) Interlocked.Add(ref call.Counters.Exclusive, now - startedAt);
        }

        _slice = change.CurrentValue is { } next ? (next, TaskScheduler.Current == next.Scheduler, now) : null;
    }

    // Unlike elapsed time, a thread's CPU time does not include the time that other processes take from it.
    private static long GetThreadCpuTime()
    {
        var time = new long[2];
        _ = GetClockTime(ThreadCpuClock, time);
        return (time[0] * 1_000_000_000) + time[1];
    }

#pragma warning disable SYSLIB1054 // LibraryImport would require unsafe code in this project.
    [DllImport("libc", EntryPoint = "clock_gettime"), DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetClockTime(int clock, [Out] long[] time);
#pragma warning restore SYSLIB1054

    private sealed record MeasuredCall(Counters Counters, TaskScheduler Scheduler, bool Interleaves);

    private sealed class Counters
    {
        internal long Calls;
        internal long Exclusive;
        internal long Background;
    }
}
