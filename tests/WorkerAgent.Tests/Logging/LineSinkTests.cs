using System.Collections.Concurrent;
using Cavra.Actors.Telemetry.Logging;

namespace Cavra.Actors.WorkerAgent.Tests.Logging;

public class LineSinkTests
{
    [Fact]
    public void LinesOfManyThreads_AreWhole_AndInTheOrderOfEach()
    {
        const int Threads = 4, Each = 2_000;
        var target = new Target();
        using (var sink = new BufferedLogLineSink(target.Write, target))
            Parallel.For(0, Threads, new ParallelOptions { MaxDegreeOfParallelism = Threads }, thread =>
            {
                for (var n = 0; n < Each; n++) sink.EnqueueLine(Record(thread, n, "x"));
            });

        var lines = target.Lines();
        lines.Count.ShouldBe(Threads * Each);
        foreach (var ofThread in lines.GroupBy(l => l.GetProperty("thread").GetInt32()))
            ofThread.Select(l => l.GetProperty("number").GetInt32()).ShouldBe(Enumerable.Range(0, Each));
        target.Writes.ShouldBeLessThan(lines.Count, "many lines are one write");
        target.IsClosed.ShouldBeTrue();
    }

    /// <summary>The reader of standard output may stop reading, and that must not block a grain turn.</summary>
    [Fact]
    public async Task TargetTakesNothing_NobodyWaits_AndALineSaysHowManyWereDropped()
    {
        var text = new string('x', 8_000);
        var emitted = (BufferedLogLineSink.MaxBufferedBytes / text.Length) + 100;
        using var taken = new ManualResetEventSlim();
        var target = new Target { Open = taken };
        using (var sink = new BufferedLogLineSink(target.Write, target))
        {
            sink.EnqueueLine(Record(0, 0, text));
            await target.Reached.Task.WaitAsync(TimeSpan.FromSeconds(30));
            for (var n = 1; n < emitted; n++) sink.EnqueueLine(Record(0, n, text));
            taken.Set();
            await target.Written.Task.WaitAsync(TimeSpan.FromSeconds(30));
            sink.EnqueueLine(Record(0, emitted++, "after"));
        }

        var lines = target.Lines();
        var dropped = lines.Where(l => l.TryGetProperty("count", out _)).Sum(l => l.GetProperty("count").GetInt32());
        dropped.ShouldBeGreaterThan(0);
        (lines.Count(l => l.TryGetProperty("number", out _)) + dropped).ShouldBe(emitted);
    }

    /// <summary>Closing the target during a write would throw on the writer thread and crash the process.</summary>
    [Fact]
    public async Task TargetStillTakesNothingAtTheEnd_ItIsClosedBehindTheLastLine()
    {
        using var taken = new ManualResetEventSlim();
        var target = new Target { Open = taken };
        using (var sink = new BufferedLogLineSink(target.Write, target))
        {
            sink.EnqueueLine(Record(0, 0, "first"));
            await target.Reached.Task.WaitAsync(TimeSpan.FromSeconds(30));
            sink.EnqueueLine(Record(0, 1, "last"));
        }

        target.IsClosed.ShouldBeFalse();
        taken.Set();

        await target.Closed.Task.WaitAsync(TimeSpan.FromSeconds(30));
        target.Lines().Count.ShouldBe(2);
    }

    /// <summary>/dev/full rejects every write, like a full disk.</summary>
    [Fact]
    public async Task DiskIsFull_LoggingGoesOn_AndALineSaysHowManyWereDropped()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-log-").FullName;
        var path = Path.Combine(folder, "api.log");
        File.CreateSymbolicLink(path, "/dev/full");
        using var file = new RollingLogFile(path);
        var refused = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using (var sink = new BufferedLogLineSink(Append, file))
        {
            sink.EnqueueLine(Record(0, 0, "lost"));
            await refused.Task.WaitAsync(TimeSpan.FromSeconds(30));
            File.Delete(path);
            sink.EnqueueLine(Record(0, 1, "kept"));
        }

        var lines = File.ReadAllLines(path).Select(l => JsonDocument.Parse(l).RootElement).ToList();
        lines.Count(l => l.TryGetProperty("number", out var number) && number.GetInt32() == 1).ShouldBe(1);
        lines.Where(l => l.TryGetProperty("count", out _)).Sum(l => l.GetProperty("count").GetInt32()).ShouldBe(1);
        Directory.Delete(folder, recursive: true);

        void Append(ReadOnlySpan<byte> lines)
        {
            try
            {
                file.AppendLines(lines);
            }
            catch (IOException)
            {
                refused.TrySetResult();
                throw;
            }
        }
    }

    private static byte[] Record(int thread, int number, string text) => [.. JsonSerializer.SerializeToUtf8Bytes(new { thread, number, text }), 10];

    private sealed class Target : IDisposable
    {
        private readonly ConcurrentQueue<string> _written = new();

        internal ManualResetEventSlim? Open { get; init; }

        internal TaskCompletionSource Reached { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal TaskCompletionSource Written { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal int Writes => _written.Count;

        internal TaskCompletionSource Closed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal bool IsClosed => Closed.Task.IsCompleted;

        public void Dispose() => Closed.TrySetResult();

        internal void Write(ReadOnlySpan<byte> lines)
        {
            Reached.TrySetResult();
            Open?.Wait(TimeSpan.FromSeconds(30));
            _written.Enqueue(Encoding.UTF8.GetString(lines));
            Written.TrySetResult();
        }

        internal List<JsonElement> Lines() =>
            [.. string.Concat(_written).Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(l => JsonDocument.Parse(l).RootElement)];
    }
}
