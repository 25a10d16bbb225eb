using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.Bench.Load;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// Samples the server's memory while 1,000 workers send heartbeats and 200 sessions are active. Each session waits a few seconds for
/// approval and is then replaced. Memory can be flat only after the warm-up: code is compiled, pools fill, and finished sessions are
/// retained for two to three minutes.
/// </summary>
internal sealed class Soak : IScenario
{
    private const int Sessions = 200;
    private const int Workers = 1_000;
    private static readonly TimeSpan LongestWarmUp = TimeSpan.FromMinutes(5);

    // Faster growth would fill a server with 1 GB of memory within a week.
    private const double FlatMebibytesAnHour = 5;

    private const string Runbook = """
        runbook_id: rb-soak
        title: Asks somebody
        owner: bench
        environments: [dev]
        steps:
          - {name: one, command: ["/bin/true"], critical: true}
        """;

    private long _completed;
    private long _errors;
    private string? _firstError;

    public string Name => "soak";

    public async Task Run(BenchContext context, CancellationToken cancellationToken)
    {
        await using var installation = await BenchInstallation.Start(noop: true);
        await BenchInstallation.Put(installation, "rb-soak", Runbook);
        await BenchInstallation.AwaitWorkers(installation, 1);
        await using var fleet = await HeartbeatFleet.Start(installation, Workers, cancellationToken);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var requester = installation.Client("operator");
        using var approver = installation.Client("approver");
        // The approval gate needs an eligible approver, and the directory knows only users whose token has been seen.
        using (await approver.GetAsync(new Uri("/api/v1/approvals", UriKind.Relative), cancellationToken)) end.CancelAfter(context.Duration);
        var running = Task.WhenAll(Enumerable.Range(0, Sessions).Select(n => Keep(requester, approver, n, end.Token)));
        var memory = await Sample(installation, context.Duration, end.Token);
        await running;

        var warmUp = context.Duration / 2 < LongestWarmUp ? context.Duration / 2 : LongestWarmUp;
        context.Add(Name, "completed sessions", _completed, "");
        context.Add(Name, "heartbeats", fleet.Beats, "");
        context.Add(Name, "errors", _errors + fleet.Errors, "", "0", _errors + fleet.Errors == 0);
        context.Add(Name, "resident memory at the end", memory[^1].Mebibytes, "MiB");
        if (MemoryTrend.Of([.. memory.Where(m => m.Hours > warmUp.TotalHours)]) is var (slope, error))
        {
            context.Add(
                Name,
                $"slope of the resident memory after {warmUp.TotalMinutes:0.#} minutes",
                slope,
                "MiB/h",
                $"< {FlatMebibytesAnHour}, or no sign of it",
                slope - error < FlatMebibytesAnHour
            );
            context.Add(Name, "margin of error of the slope (95 %)", error, "MiB/h");
        }

        if (_firstError is not null) await Console.Error.WriteLineAsync("bench: soak: first error: " + _firstError);
    }

    // Drives one of the 200 slots: starts a session, approves it, waits for completion and repeats.
    private async Task Keep(HttpClient requester, HttpClient approver, int place, CancellationToken cancellationToken)
    {
        for (var n = 0; !cancellationToken.IsCancellationRequested; n++)
        {
            try
            {
                using var begun = await requester.PostAsJsonAsync(
                    "/api/v1/executions",
                    new
                    {
                        ticket_id = $"SOAK-{place}-{n}",
                        runbook_id = "rb-soak",
                        environment_profile = "dev-flex",
                    },
                    CancellationToken.None
                );
                var session = JsonNode.Parse(await Read(begun))!["session_id"]!.GetValue<long>();
                if (await Reached(requester, session, "approval.requested") != "approval.requested")
                    throw new InvalidOperationException($"session {session} ended without asking anybody");
                await Task.Delay(TimeSpan.FromSeconds(2 + (place % 7)), CancellationToken.None);
                using var vote = new StringContent("""{"step_number": 1, "approved": true}""", Encoding.UTF8, "application/json");
                using var voted = await approver.PostAsync(
                    new Uri($"/api/v1/executions/{session}/approve", UriKind.Relative),
                    vote,
                    CancellationToken.None
                );
                await Read(voted);
                if (await Reached(requester, session, "session.completed") != "session.completed")
                    throw new InvalidOperationException($"session {session} did not complete");
                Interlocked.Increment(ref _completed);
            }
            catch (Exception e) when (e is HttpRequestException or InvalidOperationException or TaskCanceledException)
            {
                Interlocked.Increment(ref _errors);
                Interlocked.CompareExchange(ref _firstError, e.Message, null);
                // Back off so that an unavailable server is not called in a tight loop.
                await Task.Delay(TimeSpan.FromSeconds(1), CancellationToken.None);
            }
        }
    }

    // Returns the name of the awaited event, or of the last event if the session ends without it.
    private static async Task<string> Reached(HttpClient http, long session, string name)
    {
        var last = "";
        for (long since = 0; ;)
        {
            using var answer = await http.GetAsync(new Uri($"/api/v1/executions/{session}/events?since={since}&wait=25", UriKind.Relative));
            var page = JsonNode.Parse(await Read(answer))!;
            foreach (var one in page["events"]!.AsArray())
                if ((last = one!["event"]!.GetValue<string>()) == name) return name;
            if (page["end"]!.GetValue<bool>()) return last;
            since = page["next"]!.GetValue<long>();
        }
    }

    private static async Task<string> Read(HttpResponseMessage answer)
    {
        var text = await answer.Content.ReadAsStringAsync();
        return answer.IsSuccessStatusCode ? text : throw new InvalidOperationException($"{(int)answer.StatusCode} {text}");
    }

    private static async Task<List<(double Hours, double Mebibytes)>> Sample(
        RunningInstallation installation,
        TimeSpan duration,
        CancellationToken cancellationToken
    )
    {
        var samples = new List<(double, double)>();
        var started = TimeProvider.System.GetTimestamp();
        using var tick = new PeriodicTimer(duration / 100 < TimeSpan.FromSeconds(1) ? TimeSpan.FromSeconds(1) : duration / 100);
        try
        {
            do
            {
                installation.Api.Refresh();
                samples.Add((TimeProvider.System.GetElapsedTime(started).TotalHours, installation.Api.WorkingSet64 / 1048576d));
            }
            while (await tick.WaitForNextTickAsync(cancellationToken));
        }
        catch (OperationCanceledException)
        {
            // The soak duration has elapsed.
        }

        return samples;
    }
}
