using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Dev.Verify;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Dev.GameDay;

/// <summary>A game day scenario that kills the worker running a step and checks each stage of the recovery.</summary>
internal static class WorkerLoss
{
    private static readonly TimeSpan Aim = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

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

    internal static async Task Play(ScratchInstallation scratch, GameDayReport report, CancellationToken cancellationToken)
    {
        await scratch.Put("rb-game-day", Runbook, cancellationToken);
        using var person = scratch.As("operator");
        var run = await scratch.Run(person, "rb-game-day", "GAMEDAY-1", cancellationToken);
        var started = (await Follow(person, run, e => Is(e, "execution.step.started"), cancellationToken))[^1];
        var worker = started.Text("meta.worker_id");
        report.Tell($"killing {worker} while it runs the step");
        var killed = DateTimeOffset.UtcNow;
        Signals.Send(scratch.ProcessOf(worker), Signals.Kill);

        var events = await Follow(person, run, e => e.Text("payload.to") == "paused", cancellationToken);
        Judge(report, events, worker, killed);

        report.Tell("retrying the run with the operator role");
        await person.PostAsync($"/api/v1/executions/{run}/directive", json =>
        {
            json.WriteString("directive", "retry");
            json.WriteString("reason", "game day");
        }, null, cancellationToken);
        events = await Follow(person, run, _ => false, cancellationToken);
        report.Expect("the run completes", Is(events[^1], "session.completed"), events[^1].Text("event"));
        report.Expect(
            "no events are missing from the run's history",
            events.Select(e => e.Number("event_id")).SequenceEqual(Enumerable.Range(1, events.Count).Select(n => (long?)n)),
            $"{events.Count} events"
        );
    }

    private static void Judge(GameDayReport report, List<JsonElement> events, string worker, DateTimeOffset killed)
    {
        var failed = events.LastOrDefault(e => Is(e, "execution.step.failed"));
        report.Expect(
            "the step is marked as lost, with an unknown outcome",
            failed.Text("payload.reason") == "worker_lost" && failed.Text("payload.outcome") == "unknown"
        );
        var back = events.LastOrDefault(e => Is(e, "execution.rollback.completed"));
        var rescuer = back.Text("meta.worker_id");
        report.Expect("another worker rolls back the step", back.Text("payload.outcome") == "succeeded" && rescuer != worker, rescuer);
        var took = DateTimeOffset.Parse(events[^1].Text("timestamp"), CultureInfo.InvariantCulture) - killed;
        report.Expect($"recovery takes less than {Aim.TotalSeconds:0} s", took < Aim, $"{took.TotalSeconds:0.0} s");
        report.Expect(
            "the run waits for an operator before retrying",
            events[^1].Text("payload.to") == "paused" && events.Count(e => Is(e, "execution.step.started")) == 1
        );
    }

    /// <summary>Reads events up to and including the first one that matches, or until the session ends.</summary>
    private static async Task<List<JsonElement>> Follow(ApiClient api, long run, Func<JsonElement, bool> until, CancellationToken cancellationToken)
    {
        var seen = new List<JsonElement>();
        using var bound = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        bound.CancelAfter(Patience);
        long since = 0;
        while (true)
        {
            var page = await api.GetAsync($"/api/v1/executions/{run}/events?since={since}&limit=1000&wait=20", bound.Token);
            foreach (var one in page.Items("events"))
            {
                seen.Add(one);
                if (until(one)) return seen;
            }

            if (page.IsTrue("end")) return seen;
            since = page.Number("next") ?? since;
        }
    }

    private static bool Is(JsonElement e, string type) => e.Text("event") == type;
}
