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
internal sealed class SoakScenario : IScenario
{
    private const int SessionCount = 200;
    private const int WorkerCount = 1_000;
    private static readonly TimeSpan MaxWarmUpDuration = TimeSpan.FromMinutes(5);

    // Faster growth would fill a server with 1 GB of memory within a week.
    private const double MaxGrowthMebibytesPerHour = 5;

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

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        await using var installation = await BenchInstallation.StartAsync(noop: true);
        await BenchInstallation.PutRunbookAsync(installation, "rb-soak", Runbook);
        await BenchInstallation.WaitForWorkersAsync(installation, 1);
        await using var fleet = await HeartbeatFleet.StartAsync(installation, WorkerCount, cancellationToken);
        using var stopSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var requester = installation.CreateClient("operator");
        using var approver = installation.CreateClient("approver");
        // The approval gate needs an eligible approver, and the directory knows only users whose token has been seen.
        using (await approver.GetAsync(new Uri("/api/v1/approvals", UriKind.Relative), cancellationToken)) stopSource.CancelAfter(context.Duration);
        var running = Task.WhenAll(Enumerable.Range(0, SessionCount).Select(n => RunSessionLoopAsync(requester, approver, n, stopSource.Token)));
        var memory = await SampleResidentMemoryAsync(installation, context.Duration, stopSource.Token);
        await running;

        var warmUp = context.Duration / 2 < MaxWarmUpDuration ? context.Duration / 2 : MaxWarmUpDuration;
        context.AddMeasurement(Name, "completed sessions", _completed, "");
        context.AddMeasurement(Name, "heartbeats", fleet.HeartbeatCount, "");
        context.AddMeasurement(Name, "errors", _errors + fleet.ErrorCount, "", "0", _errors + fleet.ErrorCount == 0);
        context.AddMeasurement(Name, "resident memory at the end", memory[^1].Mebibytes, "MiB");
        if (MemoryTrendEstimator.EstimateSlope([.. memory.Where(m => m.Hours > warmUp.TotalHours)]) is var (slope, error))
        {
            context.AddMeasurement(
                Name,
                $"slope of the resident memory after {warmUp.TotalMinutes:0.#} minutes",
                slope,
                "MiB/h",
                $"< {MaxGrowthMebibytesPerHour}, or no sign of it",
                slope - error < MaxGrowthMebibytesPerHour
            );
            context.AddMeasurement(Name, "margin of error of the slope (95 %)", error, "MiB/h");
        }

        if (_firstError is not null) await Console.Error.WriteLineAsync("bench: soak: first error: " + _firstError);
    }

    // Drives one of the 200 slots: starts a session, approves it, waits for completion and repeats.
    private async Task RunSessionLoopAsync(HttpClient requester, HttpClient approver, int slot, CancellationToken cancellationToken)
    {
        for (var n = 0; !cancellationToken.IsCancellationRequested; n++)
        {
            try
            {
                using var startResponse = await requester.PostAsJsonAsync(
                    "/api/v1/executions",
                    new
                    {
                        ticket_id = $"SOAK-{slot}-{n}",
                        runbook_id = "rb-soak",
                        environment_profile = "dev-flex",
                    },
                    CancellationToken.None
                );
                var session = JsonNode.Parse(await ReadBodyOrThrowAsync(startResponse))!["session_id"]!.GetValue<long>();
                if (await WaitForEventAsync(requester, session, "approval.requested") != "approval.requested")
                    throw new InvalidOperationException($"session {session} ended without asking anybody");
                await Task.Delay(TimeSpan.FromSeconds(2 + (slot % 7)), CancellationToken.None);
                using var vote = new StringContent("""{"step_number": 1, "approved": true}""", Encoding.UTF8, "application/json");
                using var voteResponse = await approver.PostAsync(
                    new Uri($"/api/v1/executions/{session}/approve", UriKind.Relative),
                    vote,
                    CancellationToken.None
                );
                await ReadBodyOrThrowAsync(voteResponse);
                if (await WaitForEventAsync(requester, session, "session.completed") != "session.completed")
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
    private static async Task<string> WaitForEventAsync(HttpClient http, long session, string eventName)
    {
        var last = "";
        for (long since = 0; ;)
        {
            using var response = await http.GetAsync(new Uri($"/api/v1/executions/{session}/events?since={since}&wait=25", UriKind.Relative));
            var page = JsonNode.Parse(await ReadBodyOrThrowAsync(response))!;
            foreach (var sessionEvent in page["events"]!.AsArray())
                if ((last = sessionEvent!["event"]!.GetValue<string>()) == eventName) return eventName;
            if (page["end"]!.GetValue<bool>()) return last;
            since = page["next"]!.GetValue<long>();
        }
    }

    private static async Task<string> ReadBodyOrThrowAsync(HttpResponseMessage response)
    {
        var text = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? text : throw new InvalidOperationException($"{(int)response.StatusCode} {text}");
    }

    private static async Task<List<(double Hours, double Mebibytes)>> SampleResidentMemoryAsync(
        RunningInstallation installation,
        TimeSpan duration,
        CancellationToken cancellationToken
    )
    {
        var samples = new List<(double, double)>();
        var started = TimeProvider.System.GetTimestamp();
        using var timer = new PeriodicTimer(duration / 100 < TimeSpan.FromSeconds(1) ? TimeSpan.FromSeconds(1) : duration / 100);
        try
        {
            do
            {
                installation.ApiProcess.Refresh();
                samples.Add((TimeProvider.System.GetElapsedTime(started).TotalHours, installation.ApiProcess.WorkingSet64 / 1048576d));
            }
            while (await timer.WaitForNextTickAsync(cancellationToken));
        }
        catch (OperationCanceledException)
        {
            // The soak duration has elapsed.
        }

        return samples;
    }
}
