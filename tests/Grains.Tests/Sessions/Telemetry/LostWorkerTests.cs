using System.Diagnostics;
using System.Diagnostics.Metrics;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using Microsoft.Extensions.Logging;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.Sessions.Telemetry;

/// <summary>A lost worker reports no more telemetry, so the server logs and traces the step's end and names the worker.</summary>
public sealed class LostWorkerTests
{
    private const string Trace = "7c1f92f3577b34da6a3ce929d0e0aa01";

    [Fact]
    public void WorkerLostMidStep_LogLinesAndSpanNameIt()
    {
        var spans = new List<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == SessionTracer.SourceName,
            Sample = static (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = span =>
            {
                if (span.TraceId.ToHexString() == Trace) spans.Add(span);
            },
        };
        ActivitySource.AddActivityListener(listener);
        var play = new SessionPlay(Steps(2), create: false);
        play.Ask(
            new CreateSession
            {
                Actor = Operator,
                TicketId = "INC-1",
                Plan = Steps(2),
                TraceId = Trace,
                Traceparent = $"00-{Trace}-00f067aa0ba902b7-01",
            }
        );
        play.Ready().Tell(play.Started());
        var (before, known) = (play.It, play.Events.Count);
        play.Do(new SessionInput.WorkerDisconnected(WorkerA, play.Assignment));
        using var meter = new Meter("test");
        var log = new Lines();

        new SessionTelemetry(meter, log).RecordCommit(new(before, play.It, play.Events[known..], []), []);

        log.Workers.ShouldBe([(EventTypes.WorkerLost, "worker-a"), (EventTypes.StepFailed, "worker-a"), (EventTypes.SessionPaused, "worker-a")]);
        var span = spans.ShouldHaveSingleItem();
        (span.DisplayName, span.Status, span.GetTagItem("worker_id"), span.GetTagItem("outcome"), span.GetTagItem("reason")).ShouldBe(
            ("step.execute", ActivityStatusCode.Error, "worker-a", "unknown", "worker_lost")
        );
    }

    private sealed class Lines : ILogger<SessionTelemetry>
    {
        public List<(string? Event, string? Worker)> Workers { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            var fields = ((IEnumerable<KeyValuePair<string, object?>>)state!).ToDictionary(f => f.Key, f => f.Value?.ToString());
            Workers.Add((fields.GetValueOrDefault("event_type"), fields.GetValueOrDefault("worker_id")));
        }
    }
}
