using System.Diagnostics;
using Cavra.Actors.Bench.Report;

namespace Cavra.Actors.Bench.Load;

/// <summary>Generates closed-loop load for a fixed time: each client sends its next request when the previous response arrives.</summary>
internal static class ClosedLoopLoadGenerator
{
    /// <summary>
    /// Runs the load and returns the requests per second and their latencies. A failed request aborts the measurement, because timings of
    /// failures are meaningless.
    /// </summary>
    internal static async Task<(double PerSecond, LatencySamples Latencies)> MeasureThroughputAsync(
        Uri address,
        int clients,
        TimeSpan duration,
        Func<int, long, byte[]> buildRequest,
        Action<int, ReadOnlyMemory<byte>> validateResponse,
        CancellationToken cancellationToken
    )
    {
        var latencies = new LatencySamples();
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, clients).Select(async client =>
        {
            using var connection = new RawHttpConnection();
            await connection.ConnectAsync(address, cancellationToken);
            var clientLatencies = new List<double>(4096);
            for (long n = 0; clock.Elapsed < duration; n++)
            {
                var bytes = buildRequest(client, n);
                var start = Stopwatch.GetTimestamp();
                var (status, body) = await connection.SendRequestAsync(bytes, cancellationToken);
                clientLatencies.Add(Stopwatch.GetElapsedTime(start).TotalMilliseconds);
                validateResponse(status, body);
            }

            latencies.Add(clientLatencies);
        }));
        return (latencies.Count / clock.Elapsed.TotalSeconds, latencies);
    }
}
