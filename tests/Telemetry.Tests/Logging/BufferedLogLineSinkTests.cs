using System.Collections.Concurrent;
using Cavra.Actors.Telemetry.Logging;

namespace Cavra.Actors.Telemetry.Tests.Logging;

public class BufferedLogLineSinkTests
{
    [Fact]
    public void EnqueueLine_ManyThreads_WritesWholeLinesInOrderPerThread()
    {
        const int Threads = 4, LinesPerThread = 2_000;
        var target = new RecordingLogTarget();
        using (var sink = new BufferedLogLineSink(target.WriteLines, target))
            Parallel.For(0, Threads, new ParallelOptions { MaxDegreeOfParallelism = Threads }, thread =>
            {
                for (var n = 0; n < LinesPerThread; n++) sink.EnqueueLine(CreateLine(thread, n, "x"));
            });

        var lines = target.ParseLines();
        lines.Count.ShouldBe(Threads * LinesPerThread);
        foreach (var threadLines in lines.GroupBy(l => l.GetProperty("thread").GetInt32()))
            threadLines.Select(l => l.GetProperty("number").GetInt32()).ShouldBe(Enumerable.Range(0, LinesPerThread));
        target.WriteCount.ShouldBeLessThan(lines.Count, "many lines are one write");
        target.IsClosed.ShouldBeTrue();
    }

    /// <summary>The reader of standard output may stop reading, and that must not block a grain turn.</summary>
    [Fact]
    public async Task EnqueueLine_TargetBlocked_DropsLinesAndReportsCount()
    {
        var text = new string('x', 8_000);
        var emitted = (BufferedLogLineSink.MaxBufferedBytes / text.Length) + 100;
        using var unblocked = new ManualResetEventSlim();
        var target = new RecordingLogTarget { WriteAllowed = unblocked };
        using (var sink = new BufferedLogLineSink(target.WriteLines, target))
        {
            sink.EnqueueLine(CreateLine(0, 0, text));
            await target.WriteStarted.Task.WaitAsync(TimeSpan.FromSeconds(30));
            for (var n = 1; n < emitted; n++) sink.EnqueueLine(CreateLine(0, n, text));
            unblocked.Set();
            await target.WriteCompleted.Task.WaitAsync(TimeSpan.FromSeconds(30));
            sink.EnqueueLine(CreateLine(0, emitted++, "after"));
        }

        var lines = target.ParseLines();
        var dropped = lines.Where(l => l.TryGetProperty("count", out _)).Sum(l => l.GetProperty("count").GetInt32());
        dropped.ShouldBeGreaterThan(0);
        (lines.Count(l => l.TryGetProperty("number", out _)) + dropped).ShouldBe(emitted);
    }

    /// <summary>Closing the target during a write would throw on the writer thread and crash the process.</summary>
    [Fact]
    public async Task Dispose_TargetBlocked_ClosesTargetAfterLastLine()
    {
        using var unblocked = new ManualResetEventSlim();
        var target = new RecordingLogTarget { WriteAllowed = unblocked };
        using (var sink = new BufferedLogLineSink(target.WriteLines, target))
        {
            sink.EnqueueLine(CreateLine(0, 0, "first"));
            await target.WriteStarted.Task.WaitAsync(TimeSpan.FromSeconds(30));
            sink.EnqueueLine(CreateLine(0, 1, "last"));
        }

        target.IsClosed.ShouldBeFalse();
        unblocked.Set();

        await target.Closed.Task.WaitAsync(TimeSpan.FromSeconds(30));
        target.ParseLines().Count.ShouldBe(2);
    }

    /// <summary>/dev/full rejects every write, like a full disk.</summary>
    [Fact]
    public async Task EnqueueLine_DiskFull_RecoversAndReportsDroppedCount()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-log-").FullName;
        var path = Path.Combine(folder, "api.log");
        File.CreateSymbolicLink(path, "/dev/full");
        using var file = new RollingLogFile(path);
        var writeFailed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using (var sink = new BufferedLogLineSink(AppendToFile, file))
        {
            sink.EnqueueLine(CreateLine(0, 0, "lost"));
            await writeFailed.Task.WaitAsync(TimeSpan.FromSeconds(30));
            File.Delete(path);
            sink.EnqueueLine(CreateLine(0, 1, "kept"));
        }

        var lines = File.ReadAllLines(path).Select(l => JsonDocument.Parse(l).RootElement).ToList();
        lines.Count(l => l.TryGetProperty("number", out var number) && number.GetInt32() == 1).ShouldBe(1);
        lines.Where(l => l.TryGetProperty("count", out _)).Sum(l => l.GetProperty("count").GetInt32()).ShouldBe(1);
        Directory.Delete(folder, recursive: true);

        void AppendToFile(ReadOnlySpan<byte> lines)
        {
            try
            {
                file.AppendLines(lines);
            }
            catch (IOException)
            {
                writeFailed.TrySetResult();
                throw;
            }
        }
    }

    private static byte[] CreateLine(int thread, int number, string text) =>
        [.. JsonSerializer.SerializeToUtf8Bytes(new { thread, number, text }), 10];

    private sealed class RecordingLogTarget : IDisposable
    {
        private readonly ConcurrentQueue<string> _written = new();

        internal ManualResetEventSlim? WriteAllowed { get; init; }

        internal TaskCompletionSource WriteStarted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal TaskCompletionSource WriteCompleted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal int WriteCount => _written.Count;

        internal TaskCompletionSource Closed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal bool IsClosed => Closed.Task.IsCompleted;

        public void Dispose() => Closed.TrySetResult();

        internal void WriteLines(ReadOnlySpan<byte> lines)
        {
            WriteStarted.TrySetResult();
            WriteAllowed?.Wait(TimeSpan.FromSeconds(30));
            _written.Enqueue(Encoding.UTF8.GetString(lines));
            WriteCompleted.TrySetResult();
        }

        internal List<JsonElement> ParseLines() =>
            [.. string.Concat(_written).Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(l => JsonDocument.Parse(l).RootElement)];
    }
}
