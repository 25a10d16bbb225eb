using System.Diagnostics;
using Cavra.Actors.Bench.Report;

namespace Cavra.Actors.Bench.Load;

/// <summary>Generates closed-loop load for a fixed time: each client sends its next request when the previous response arrives.</summary>
internal static class ClosedLoop
{
    /// <summary>
    /// Runs the load and returns the requests per second and their latencies. A failed request aborts the measurement, because timings of
    /// failures are meaningless.
    /// </summary>
    internal static async Task<(double PerSecond, Latencies Latencies)> Run(
        Uri address,
        int clients,
        TimeSpan duration,
        Func<int, long, byte[]> request,
        Action<int, ReadOnlyMemory<byte>> check,
        CancellationToken cancellationToken
    )
    {
        var latencies = new Latencies();
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, clients).Select(async client =>
        {
            using var connection = new HttpConnection();
            await connection.Open(address, cancellationToken);
            var own = new List<double>(4096);
            for (long n = 0; clock.Elapsed < duration; n++)
            {
                var bytes = request(client, n);
                var start = Stopwatch.GetTimestamp();
                var (status, body) = await connection.Send(bytes, cancellationToken);
                own.Add(Stopwatch.GetElapsedTime(start).TotalMilliseconds);
                check(status, body);
            }

            latencies.Add(own);
        }));
        return (latencies.Count / clock.Elapsed.TotalSeconds, latencies);
    }
}
