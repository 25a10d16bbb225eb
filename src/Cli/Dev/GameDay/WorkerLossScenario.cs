using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Dev.Verify;
using Cavra.Actors.Cli.Terminal;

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
        using var operatorClient = scratch.CreateApiClient("operator");
        var sessionId = await scratch.StartSessionAsync(operatorClient, "rb-game-day", "GAMEDAY-1", cancellationToken);
        var started = (await ReadEventsUntilAsync(operatorClient, sessionId, e => IsEventType(e, "execution.step.started"), cancellationToken))[^1];
        var worker = started.GetText("meta.worker_id");
        report.PrintProgress($"killing {worker} while it runs the step");
        var killedAt = DateTimeOffset.UtcNow;
        PosixProcessHelper.SendSignal(scratch.GetWorkerPid(worker), PosixProcessHelper.SigKill);

        var events = await ReadEventsUntilAsync(operatorClient, sessionId, e => e.GetText("payload.to") == "paused", cancellationToken);
        VerifyRecovery(report, events, worker, killedAt);

        report.PrintProgress("retrying the run as an operator");
        await operatorClient.PostAsync($"/api/v1/executions/{sessionId}/directive", json =>
        {
            json.WriteString("directive", "retry");
            json.WriteString("reason", "game day");
        }, null, cancellationToken);
        events = await ReadEventsUntilAsync(operatorClient, sessionId, _ => false, cancellationToken);
        report.ReportCheck("the run completes", IsEventType(events[^1], "session.completed"), events[^1].GetText("event"));
        report.ReportCheck(
            "no events are missing from the run's history",
            events.Select(e => e.GetInt64OrNull("event_id")).SequenceEqual(Enumerable.Range(1, events.Count).Select(n => (long?)n)),
            $"{events.Count} events"
        );
    }

    private static void VerifyRecovery(GameDayReporter report, List<JsonElement> events, string worker, DateTimeOffset killedAt)
    {
        var failed = events.LastOrDefault(e => IsEventType(e, "execution.step.failed"));
        report.ReportCheck(
            "the step is marked as lost, with an unknown outcome",
            failed.GetText("payload.reason") == "worker_lost" && failed.GetText("payload.outcome") == "unknown"
        );
        var rollback = events.LastOrDefault(e => IsEventType(e, "execution.rollback.completed"));
        var rollbackWorker = rollback.GetText("meta.worker_id");
        report.ReportCheck(
            "another worker rolls back the step", rollback.GetText("payload.outcome") == "succeeded" && rollbackWorker != worker, rollbackWorker);
        var recoveryTime = DateTimeOffset.Parse(events[^1].GetText("timestamp"), CultureInfo.InvariantCulture) - killedAt;
        report.ReportCheck(
            $"recovery takes less than {MaxRecoveryTime.TotalSeconds:0} s", recoveryTime < MaxRecoveryTime, $"{recoveryTime.TotalSeconds:0.0} s");
        report.ReportCheck(
            "the run waits for an operator before retrying",
            events[^1].GetText("payload.to") == "paused" && events.Count(e => IsEventType(e, "execution.step.started")) == 1
        );
    }

    /// <summary>Reads events up to and including the first one that matches, or until the session ends.</summary>
    private static async Task<List<JsonElement>> ReadEventsUntilAsync(
        ApiClient api, long sessionId, Func<JsonElement, bool> until, CancellationToken cancellationToken)
    {
        var events = new List<JsonElement>();
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(EventTimeout);
        long since = 0;
        while (true)
        {
            var page = await api.GetAsync($"/api/v1/executions/{sessionId}/events?since={since}&limit=1000&wait=20", timeout.Token);
            foreach (var sessionEvent in page.GetItems("events"))
            {
                events.Add(sessionEvent);
                if (until(sessionEvent)) return events;
            }

            if (page.IsTrue("end")) return events;
            since = page.GetInt64OrNull("next") ?? since;
        }
    }

    private static bool IsEventType(JsonElement e, string type) => e.GetText("event") == type;
}
