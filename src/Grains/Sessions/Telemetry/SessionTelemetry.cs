using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Sessions.Telemetry;

/// <summary>What operators get to see of every commit: numbers, a log line per transition, spans. One per host.</summary>
internal sealed partial class SessionTelemetry(Meter meter, ILogger<SessionTelemetry> log)
{
    private readonly SessionMetrics _metrics = new(meter);

    /// <summary>A turn is durable.</summary>
    /// <param name="votes">The requests that voted on the open gate.</param>
    public void Committed(in CommittedTurn turn, IEnumerable<string> votes)
    {
        try
        {
            _metrics.Count(turn);
            foreach (var happened in turn.Events) SessionLine.Write(log, turn, happened);
            SessionSpans.Write(turn, votes);
        }
        catch (Exception e)
        {
            // What is durable must go on, whatever is wrong with telling about it.
            LogFailed(e, turn.After.Id.Value);
        }
    }

    [LoggerMessage(2011, LogLevel.Error, "Run {SessionId}: could not record metrics, logs or traces for a commit")]
    private partial void LogFailed(Exception error, long sessionId);
}
