using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Dev.Verify;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Dev.GameDay;

/// <summary>A game day scenario that kills the worker running a step and checks each stage of the recovery.</summary>
internal static class WorkerLossScenario
{
    private static readonly TimeSpan MaxRecoveryTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan EventTimeout = TimeSpan.FromMinutes(3);

    private const string Runbook = """
        runbook_id: rb-game-day
        title: A change that can be taken back
        owner: sre
        environments: [dev]
        steps:
          - name: Change
            command: ["/bin/sleep", "8"]
            confidence_score: 0.99
            requires_rollback: true
            rollback: {command: ["/bin/echo", "taken back"], conditions: [failure]}
        """;

    internal static async Task RunAsync(TemporaryInstallation scratch, GameDayReporter report, CancellationToken cancellationToken)
    {
        await scratch.SaveRunbookAsync("rb-game-day", Runbook, cancellationToken);
        using var api = scratch.CreateApiClient("operator");
        var sessionId = await scratch.StartSessionAsync(api, "rb-game-day", "GAMEDAY-1", cancellationToken);
        var started = (await ReadEventsUntilAsync(api.Client, sessionId, e => IsEventType(e, "execution.step.started"), cancellationToken))[^1];
        var worker = started.Meta.WorkerId;
        report.PrintProgress($"killing {worker} while it runs the step");
        var killedAt = DateTimeOffset.UtcNow;
        PosixProcessHelper.SendSignal(scratch.GetWorkerPid(worker), PosixProcessHelper.SigKill);

        var events = await ReadEventsUntilAsync(api.Client, sessionId, e => e.Payload.To == "paused", cancellationToken);
        VerifyRecovery(report, events, worker, killedAt);

        report.PrintProgress("retrying the run as an operator");
        await api.Client.Executions[sessionId].Directive.PostAsync(
            new DirectiveRequest { Directive = "retry", Reason = "game day" }, cancellationToken);
        events = await ReadEventsUntilAsync(api.Client, sessionId, _ => false, cancellationToken);
        report.ReportCheck("the run completes", IsEventType(events[^1], "session.completed"), events[^1].Event);
        report.ReportCheck(
            "no events are missing from the run's history",
            events.Select(e => e.EventId).SequenceEqual(Enumerable.Range(1, events.Count).Select(n => (long)n)),
            $"{events.Count} events"
        );
    }

    private static void VerifyRecovery(GameDayReporter report, List<SessionEvent> events, string worker, DateTimeOffset killedAt)
    {
        var failed = events.LastOrDefault(e => IsEventType(e, "execution.step.failed")) ?? SessionEvent.Empty;
        report.ReportCheck(
            "the step is marked as lost, with an unknown outcome",
            failed.Payload.Reason == "worker_lost" && failed.Payload.Outcome == "unknown"
        );
        var rollback = events.LastOrDefault(e => IsEventType(e, "execution.rollback.completed")) ?? SessionEvent.Empty;
        var rollbackWorker = rollback.Meta.WorkerId;
        report.ReportCheck(
            "another worker rolls back the step", rollback.Payload.Outcome == "succeeded" && rollbackWorker != worker, rollbackWorker);
        var recoveryTime = events[^1].Timestamp!.Value - killedAt;
        report.ReportCheck(
            $"recovery takes less than {MaxRecoveryTime.TotalSeconds:0} s", recoveryTime < MaxRecoveryTime, $"{recoveryTime.TotalSeconds:0.0} s");
        report.ReportCheck(
            "the run waits for an operator before retrying",
            events[^1].Payload.To == "paused" && events.Count(e => IsEventType(e, "execution.step.started")) == 1
        );
    }

    /// <summary>Reads events up to and including the first one that matches, or until the session ends.</summary>
    private static async Task<List<SessionEvent>> ReadEventsUntilAsync(
        CavraClient client, long sessionId, Func<SessionEvent, bool> until, CancellationToken cancellationToken)
    {
        var events = new List<SessionEvent>();
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(EventTimeout);
        long since = 0;
        while (true)
        {
            var page = await client.Executions[sessionId].Events.GetAsync(new() { Since = since, Limit = 1000, Wait = 20 }, timeout.Token);
            foreach (var sessionEvent in page.Events)
            {
                events.Add(sessionEvent);
                if (until(sessionEvent)) return events;
            }

            if (page.End) return events;
            since = page.Next;
        }
    }

    private static bool IsEventType(SessionEvent e, string type) => e.Event == type;
}
