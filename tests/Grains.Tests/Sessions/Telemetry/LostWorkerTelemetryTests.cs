using System.Diagnostics;
using System.Diagnostics.Metrics;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Tests.Sessions;
using Cavra.Actors.Sessions;
using Microsoft.Extensions.Logging;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Grains.Sessions.Telemetry;

/// <summary>A lost worker reports no more telemetry, so the server logs and traces the step's end and names the worker.</summary>
public sealed class LostWorkerTelemetryTests
{
    private const string Trace = "7c1f92f3577b34da6a3ce929d0e0aa01";

    [Fact]
    public void RecordCommit_WorkerLostMidStep_NamesWorkerInLogsAndSpan()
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
        var scenario = new SessionScenario(Steps(2), create: false);
        scenario.ExecuteCommand(
            new CreateSession
            {
                Actor = Operator,
                TicketId = "INC-1",
                Plan = Steps(2),
                TraceId = Trace,
                Traceparent = $"00-{Trace}-00f067aa0ba902b7-01",
            }
        );
        scenario.AssignWorker().ReportFrame(scenario.CreateStepStarted());
        var (before, eventCount) = (scenario.Current, scenario.Events.Count);
        scenario.ApplyInput(new SessionInput.WorkerDisconnected(WorkerA, scenario.Assignment));
        using var meter = new Meter("test");
        var log = new RecordingTelemetryLogger();

        new SessionTelemetry(meter, log).RecordCommit(new(before, scenario.Current, scenario.Events[eventCount..], []), []);

        log.Entries.ShouldBe([(EventTypes.WorkerLost, "worker-a"), (EventTypes.StepFailed, "worker-a"), (EventTypes.SessionPaused, "worker-a")]);
        var span = spans.ShouldHaveSingleItem();
        (span.DisplayName, span.Status, span.GetTagItem("worker_id"), span.GetTagItem("outcome"), span.GetTagItem("reason")).ShouldBe(
            ("step.execute", ActivityStatusCode.Error, "worker-a", "unknown", "worker_lost")
        );
    }

    private sealed class RecordingTelemetryLogger : ILogger<SessionTelemetry>
    {
        public List<(string? Event, string? Worker)> Entries { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            var fields = ((IEnumerable<KeyValuePair<string, object?>>)state!).ToDictionary(f => f.Key, f => f.Value?.ToString());
            Entries.Add((fields.GetValueOrDefault("event_type"), fields.GetValueOrDefault("worker_id")));
        }
    }
}
