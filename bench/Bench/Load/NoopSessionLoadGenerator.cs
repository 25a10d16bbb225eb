using Cavra.Actors.Bench.Report;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Load;

/// <summary>Generates the <c>wf3</c> load: sessions of three no-op steps, each started and awaited by a single request.</summary>
internal static class NoopSessionLoadGenerator
{
    /// <summary>Runs concurrent clients for the given time and returns the completed sessions per second and their latencies.</summary>
    internal static Task<(double PerSecond, LatencySamples Latencies)> MeasureThroughputAsync(
        RunningInstallation installation,
        int clients,
        TimeSpan duration,
        CancellationToken cancellationToken
    ) => MeasureThroughputAsync(new Uri(installation.Dev.Api), installation.Dev.Tokens["operator"], clients, duration, cancellationToken);

    /// <summary>Measures throughput against one API server of a cluster.</summary>
    internal static Task<(double PerSecond, LatencySamples Latencies)> MeasureThroughputAsync(
        Uri address,
        string token,
        int clients,
        TimeSpan duration,
        CancellationToken cancellationToken
    )
    {
        var authorization = "Authorization: Bearer " + token;
        var loadId = Guid.NewGuid().ToString("N")[..8];
        return ClosedLoopLoadGenerator.MeasureThroughputAsync(
            address,
            clients,
            duration,
            (client, n) =>
                RawHttpConnection.BuildPostRequest(
                    address,
                    "/api/v1/executions",
                    $$"""{"ticket_id":"BENCH-{{loadId}}-{{client}}-{{n}}","runbook_id":"rb-bench-noop","environment_profile":"dev-flex"}""",
                    authorization,
                    "Prefer: wait=25"
                ),
            EnsureCompleted,
            cancellationToken
        );
    }

    // Count a session only if the response reports it as completed.
    internal static void EnsureCompleted(int status, ReadOnlyMemory<byte> body)
    {
        if (status != 201 || body.Span.IndexOf("\"state\":\"completed\""u8) < 0)
            throw new RunNotCompletedException(status, Encoding.UTF8.GetString(body.Span));
    }
}

/// <summary>Thrown when a start request does not return a completed run.</summary>
internal sealed class RunNotCompletedException(int status, string body)
    : Exception($"a run did not complete: {status} {body[..Math.Min(body.Length, 400)]}")
{
    /// <summary>The session ID in the response, or null if there is none.</summary>
    internal string? SessionId { get; } = body.IndexOf(SessionIdPrefix, StringComparison.Ordinal) is >= 0 and var index
        ? new string([.. body.Skip(index + SessionIdPrefix.Length).TakeWhile(char.IsAsciiDigit)])
        : null;

    private const string SessionIdPrefix = "\"session_id\":";
}
