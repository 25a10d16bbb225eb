using System.Diagnostics;
using Cavra.Actors.Redaction;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// Measures single-core redaction throughput on output that contains no secrets. The baselines are a memory copy and a simple loop over the
/// same bytes.
/// </summary>
internal sealed class RedactionThroughputScenario : IScenario
{
    private const int ChunkBytes = 32 * 1024;
    private const double TargetMegabytesPerSecond = 200;

    public string Name => "redaction";

    public Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        var text = GenerateSampleLog();
        var caseDuration = context.Duration / 5;
        var target = new byte[ChunkBytes];
        var copyRate = MeasureMegabytesPerSecond(text, caseDuration, chunk => chunk.CopyTo(target));
        long sum = 0;
        var scanRate = MeasureMegabytesPerSecond(text, caseDuration, chunk =>
        {
            foreach (var b in chunk) sum += b & 1;
        });
        context.AddMeasurement(Name, "copy (memcpy)", copyRate, "MB/s");
        context.AddMeasurement(Name, "a loop over the bytes", scanRate, "MB/s");
        foreach (var secrets in (int[])[0, 1, 10])
        {
            using var redactor = new Redactor(RedactionRules.BuiltIn);
            for (var i = 0; i < secrets; i++) redactor.RegisterSecret($"cred-{i}", Encoding.ASCII.GetBytes($"{i}kW9-value-of-a-credential+{i}/{i * 7919}"));
            using var stream = redactor.OpenStream();
            long outputBytes = 0;
            var rate = MeasureMegabytesPerSecond(text, caseDuration, chunk => outputBytes += stream.Append(chunk).Length);
            context.AddMeasurement(Name, $"redacted, {secrets} secret(s)", rate, "MB/s", $">= {TargetMegabytesPerSecond}", rate >= TargetMegabytesPerSecond);
            context.AddMeasurement(Name, $"loops over the bytes in that time, {secrets} secret(s)", scanRate / rate, "x");
        }

        return sum + 1 > 0 ? Task.CompletedTask : throw new InvalidOperationException("nothing was read");
    }

    private delegate void BenchChunkProcessor(ReadOnlySpan<byte> chunk);

    private static double MeasureMegabytesPerSecond(byte[] text, TimeSpan duration, BenchChunkProcessor processChunk)
    {
        // Run one untimed pass to trigger JIT compilation.
        ProcessAllChunks(text, processChunk);
        long bytes = 0;
        // Use CPU time so that other load on the machine does not affect the result.
        var (start, used) = (Environment.CpuUsage.TotalTime, TimeSpan.Zero);
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < duration; used = Environment.CpuUsage.TotalTime - start)
        {
            ProcessAllChunks(text, processChunk);
            bytes += text.Length;
        }

        return bytes / 1e6 / used.TotalSeconds;
    }

    private static void ProcessAllChunks(byte[] text, BenchChunkProcessor processChunk)
    {
        for (var offset = 0; offset < text.Length; offset += ChunkBytes)
            processChunk(text.AsSpan(offset, Math.Min(ChunkBytes, text.Length - offset)));
    }

    private static byte[] GenerateSampleLog()
    {
        var random = new Random(1);
        var text = new StringBuilder();
        string[] lines =
        [
            "2026-11-21T09:14:02.113Z INFO  orders-api[{0}]: GET /api/v1/orders/{0} 200 in {1} ms (tenant acme, trace 4bf92f3577b34da6a3ce929d0e0e4736)",
            "Nov 21 09:14:{1} db-1 postgres[{0}]: checkpoint complete: wrote {0} buffers (3.2%); 0 WAL file(s) added, {1} recycled; write=26.9 s, sync=0.1 s",
            "systemd[1]: Started logrotate.service - Rotate log files ({0}).",
            "  {0}  {1}  -rw-r--r-- 1 app app {0} Nov 21 09:14 /var/log/app/access.{1}.log",
            "{{\"level\":\"warn\",\"msg\":\"slow query\",\"ms\":{1},\"rows\":{0},\"sql\":\"select id, state from orders where customer = $1\"}}",
        ];
        while (text.Length < 4_000_000)
            text.AppendFormat(
                    System.Globalization.CultureInfo.InvariantCulture,
                    lines[random.Next(lines.Length)],
                    random.Next(100, 99999),
                    random.Next(10, 60)
                )
                .Append('\n');
        return Encoding.UTF8.GetBytes(text.ToString());
    }
}
