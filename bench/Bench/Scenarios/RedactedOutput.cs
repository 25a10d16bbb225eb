using System.Diagnostics;
using Cavra.Actors.Redaction;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// Measures single-core redaction throughput on output that contains no secrets. The baselines are a memory copy and a simple loop over the
/// same bytes.
/// </summary>
internal sealed class RedactedOutput : IScenario
{
    private const int ChunkBytes = 32 * 1024;
    private const double Aim = 200;

    public string Name => "redaction";

    public Task Run(BenchContext context, CancellationToken cancellationToken)
    {
        var text = Log();
        var each = context.Duration / 5;
        var target = new byte[ChunkBytes];
        var copied = Rate(text, each, chunk => chunk.CopyTo(target));
        long sum = 0;
        var scanned = Rate(text, each, chunk =>
        {
            foreach (var b in chunk) sum += b & 1;
        });
        context.Add(Name, "copy (memcpy)", copied, "MB/s");
        context.Add(Name, "a loop over the bytes", scanned, "MB/s");
        foreach (var secrets in (int[])[0, 1, 10])
        {
            using var redactor = new Redactor(RedactionRules.BuiltIn);
            for (var i = 0; i < secrets; i++) redactor.RegisterSecret($"cred-{i}", Encoding.ASCII.GetBytes($"{i}kW9-value-of-a-credential+{i}/{i * 7919}"));
            using var stream = redactor.OpenStream();
            long shown = 0;
            var rate = Rate(text, each, chunk => shown += stream.Append(chunk).Length);
            context.Add(Name, $"redacted, {secrets} secret(s)", rate, "MB/s", $">= {Aim}", rate >= Aim);
            context.Add(Name, $"loops over the bytes in that time, {secrets} secret(s)", scanned / rate, "x");
        }

        return sum + 1 > 0 ? Task.CompletedTask : throw new InvalidOperationException("nothing was read");
    }

    private delegate void Work(ReadOnlySpan<byte> chunk);

    private static double Rate(byte[] text, TimeSpan duration, Work work)
    {
        // Run one untimed pass to trigger JIT compilation.
        Pass(text, work);
        long bytes = 0;
        // Use CPU time so that other load on the machine does not affect the result.
        var (start, used) = (Environment.CpuUsage.TotalTime, TimeSpan.Zero);
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < duration; used = Environment.CpuUsage.TotalTime - start)
        {
            Pass(text, work);
            bytes += text.Length;
        }

        return bytes / 1e6 / used.TotalSeconds;
    }

    private static void Pass(byte[] text, Work work)
    {
        for (var at = 0; at < text.Length; at += ChunkBytes) work(text.AsSpan(at, Math.Min(ChunkBytes, text.Length - at)));
    }

    private static byte[] Log()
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
