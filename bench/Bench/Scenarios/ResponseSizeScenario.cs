using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>responses</c> scenario: compares the size of the full and the brief form of a rolling update with 10 steps on each of 1,000 hosts.
/// The worker reports success without running commands. To save time, the run that is measured half done and finished skips nine of each
/// host's ten steps. Each size is the whole response body; an MCP result contains its JSON twice. The scenario ends with
/// <see cref="FirstOpenMeasurement"/>.
/// </summary>
internal sealed class ResponseSizeScenario : IScenario
{
    private const int HostCount = 1000;
    private const int StepsPerHost = 10;
    private const int StepCount = HostCount * StepsPerHost;
    private const int ListedRuns = 5;
    private const int MaxBriefKilobytes = 50;

    // Rolling back thousands of steps would only make the scenario slower. The brief form lists the same number of steps either way.
    private const int StepsBeforeRollback = 50;

    public string Name => "responses";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        await using var installation = await BenchInstallation.StartAsync(noop: true, samples: false);
        using var admin = installation.CreateClient("admin");
        await LargeRolloutSeeder.ImportHostsAsync(admin, HostCount);
        await LargeRolloutSeeder.SaveRolloutAsync(admin, StepsPerHost);
        await BenchInstallation.WaitForWorkersAsync(installation, 1);
        using var api = new RunClient(installation, cancellationToken);
        var runs = new List<long>();
        for (var n = 1; n <= ListedRuns; n++) runs.Add(await api.StartAndWaitForApprovalAsync($"BENCH-{n}", runsAllSteps: n != 2));
        await MeasureAsync(context, api, "waiting", runs[0]);

        await api.ApproveAndPauseAfterAsync(runs[0], StepsBeforeRollback);
        await api.SendDirectiveAsync(runs[0], "rollback", expectedState: "failed");
        await MeasureAsync(context, api, "failed", runs[0]);

        await api.ApproveAndPauseAfterAsync(runs[1], HostCount / 2);
        await MeasureAsync(context, api, "half done", runs[1]);

        var finished = await api.SendDirectiveAsync(runs[1], "resume", expectedState: "completed");
        if (RunClient.CountSucceededSteps(finished) != HostCount) throw new InvalidOperationException($"run {runs[1]} did not update every host");
        await MeasureAsync(context, api, "finished", runs[1]);

        // A restarted server would reload the waiting runs in the background.
        foreach (var run in runs[2..]) await api.CancelAsync(run);
        await FirstOpenMeasurement.MeasureAsync(context, Name, installation, largeRun: runs[1], warmUpRun: runs[0], cancellationToken);
    }

    private async Task MeasureAsync(BenchContext context, RunClient api, string state, long run)
    {
        var list = $"/api/v1/executions?limit={ListedRuns}";
        var briefList = await api.GetBytesAsync(list + "&view=brief");
        if (JsonNode.Parse(briefList)!["items"]!.AsArray().Count(item => item!["progress"]!["steps"]!.GetValue<int>() == StepCount) != ListedRuns)
            throw new InvalidOperationException($"the brief list does not have {ListedRuns} runs of {StepCount} steps");
        AddSizes($"list of {ListedRuns} runs", await api.GetBytesAsync(list), briefList);
        AddSizes("MCP get_run", await api.CallToolAsync("get_run", new { run }), await api.CallToolAsync("get_run", new { run, full = false }));
        var briefRun = await api.GetBytesAsync($"/api/v1/executions/{run}?view=brief");
        AddBriefSize("run", briefRun);
        AddBriefSize("MCP list_runs", await api.CallToolAsync("list_runs", new { full = false }));

        void AddSizes(string name, byte[] full, byte[] brief)
        {
            context.AddMeasurement(Name, $"{state}: {name}, full", full.Length / 1000.0, "KB");
            AddBriefSize(name, brief);
        }

        void AddBriefSize(string name, byte[] brief) => context.AddMeasurement(
            Name, $"{state}: {name}, brief", brief.Length / 1000.0, "KB", $"<= {MaxBriefKilobytes}", brief.Length <= MaxBriefKilobytes * 1000);
    }

    private sealed class RunClient(RunningInstallation installation, CancellationToken cancellationToken) : IDisposable
    {
        private readonly HttpClient _operator = installation.CreateClient("operator");
        private readonly HttpClient _approver = installation.CreateClient("approver");

        public static int CountSucceededSteps(JsonNode run) => run["summary"]!["step_states"]!.AsArray()
            .Where(s => s!["state"]!.ToString() == "succeeded").Sum(s => s!["count"]!.GetValue<int>());

        public Task<byte[]> GetBytesAsync(string path) => _operator.GetByteArrayAsync(new Uri(path, UriKind.Relative), cancellationToken);

        public async Task<long> StartAndWaitForApprovalAsync(string ticket, bool runsAllSteps)
        {
            var started = await PostAsync(_operator, "", new
            {
                ticket_id = ticket,
                runbook_id = LargeRolloutSeeder.RunbookId,
                environment_profile = "dev-flex",
                inputs = new { all = runsAllSteps },
            });
            var id = started["session_id"]!.GetValue<long>();
            await WaitForStateAsync(id, "waiting_for_approval");
            return id;
        }

        public async Task ApproveAndPauseAfterAsync(long id, int steps)
        {
            await PostAsync(_approver, $"/{id}/approve", new { step_number = 1, approved = true });
            await WaitForRunAsync(id, $"{steps} steps", run => CountSucceededSteps(run) >= steps);
            await PostAsync(_operator, $"/{id}/pause", new { reason = "bench" });
            await WaitForStateAsync(id, "paused");
        }

        public async Task<JsonNode> SendDirectiveAsync(long id, string directive, string expectedState)
        {
            await PostAsync(_operator, $"/{id}/directive", new { directive, reason = "bench" });
            return await WaitForStateAsync(id, expectedState);
        }

        public async Task CancelAsync(long id)
        {
            await PostAsync(_operator, $"/{id}/cancel", new { reason = "bench" });
            await WaitForStateAsync(id, "cancelled");
        }

        public async Task<byte[]> CallToolAsync(string name, object arguments)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, new Uri("/mcp", UriKind.Relative));
            request.Content = JsonContent.Create(new { jsonrpc = "2.0", id = 1, method = "tools/call", @params = new { name, arguments } });
            request.Headers.Accept.ParseAdd("application/json, text/event-stream");
            using var response = await _operator.SendAsync(request, cancellationToken);
            var body = await response.Content.ReadAsByteArrayAsync(cancellationToken);
            return response.IsSuccessStatusCode && body.AsSpan().IndexOf("\"structuredContent\""u8) >= 0
                ? body
                : throw new InvalidOperationException($"{name}: {(int)response.StatusCode} {Encoding.UTF8.GetString(body)}");
        }

        public void Dispose()
        {
            _operator.Dispose();
            _approver.Dispose();
        }

        private Task<JsonNode> WaitForStateAsync(long id, string state) => WaitForRunAsync(id, state, run => run["state"]!.ToString() == state);

        private async Task<JsonNode> WaitForRunAsync(long id, string goal, Func<JsonNode, bool> isReached)
        {
            using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(250));
            for (var polls = 0; polls < 480; polls++)
            {
                var run = JsonNode.Parse(await GetBytesAsync($"/api/v1/executions/{id}?view=brief"))!;
                if (isReached(run)) return run;
                if (run["completed_at"] is not null || run["reason"]?.ToString() == "rollback_failed")
                    throw new InvalidOperationException($"run {id} is {run["state"]}: {run["detail"]}");
                await timer.WaitForNextTickAsync(cancellationToken);
            }

            throw new TimeoutException($"run {id} did not reach: {goal}");
        }

        private async Task<JsonNode> PostAsync(HttpClient http, string path, object body)
        {
            using var response = await http.PostAsJsonAsync(new Uri($"/api/v1/executions{path}?view=brief", UriKind.Relative), body, cancellationToken);
            var text = await response.Content.ReadAsStringAsync(cancellationToken);
            return response.IsSuccessStatusCode
                ? JsonNode.Parse(text)!
                : throw new InvalidOperationException($"POST /api/v1/executions{path}: {(int)response.StatusCode} {text}");
        }
    }
}
