using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Sessions.Telemetry;

/// <summary>Records metrics, log entries and spans for every session commit. There is one instance per server.</summary>
internal sealed partial class SessionTelemetry(Meter meter, ILogger<SessionTelemetry> log)
{
    private readonly SessionMetrics _metrics = new(meter);

    /// <summary>Records telemetry for a committed turn.</summary>
    /// <param name="votes">The traceparents of the requests that voted on the open gate.</param>
    public void RecordCommit(in CommittedTurn turn, IEnumerable<string> votes)
    {
        try
        {
            _metrics.RecordTurn(turn);
            foreach (var sessionEvent in turn.Events) SessionEventLogRecord.LogEvent(log, turn, sessionEvent);
            SessionTracer.EmitCompletedSpans(turn, votes);
        }
        catch (Exception e)
        {
            // A telemetry failure must not fail a committed turn.
            LogTelemetryFailed(e, turn.After.Id.Value);
        }
    }

    [LoggerMessage(2011, LogLevel.Error, "Run {SessionId}: could not record metrics, logs or traces for a saved state change")]
    private partial void LogTelemetryFailed(Exception error, long sessionId);
}
