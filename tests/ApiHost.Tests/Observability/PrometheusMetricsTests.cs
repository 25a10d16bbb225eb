using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Telemetry.Metrics;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.ApiHost.Tests.Observability;

/// <summary>Tests <c>/metrics</c>, including with promtool and a real Prometheus.</summary>
[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed class PrometheusMetricsTests(ApiFixture fixture)
{
    [Fact]
    public async Task Metrics_AfterSessions_ContainLabeledSeries()
    {
        var tenant = fixture.CreateTenant();
        (await tenant.Admin.PutAsync("/api/v1/feature-flags/worker_orchestration.enabled", new { enabled = false, reason = "r" })).Status.ShouldBe(200);
        var session = await tenant.StartSessionAsync(await tenant.SaveGatedRunbookAsync());
        await tenant.Viewer.WaitForStateAsync(session, "waiting_for_approval");
        (await tenant.Approver.PostAsync($"/api/v1/executions/{session}/approve", new { step_number = 1, approved = true })).Status.ShouldBe(200);
        await tenant.Viewer.WaitForStateAsync(session, "completed");
        await tenant.SaveRunbookAsync("rb-denied", "  - name: Denied\n    command: [\"/bin/rm\", \"-rf\", \"/\"]\n");
        (
            await tenant.Operator.PostAsync(
                "/api/v1/executions",
                new
                {
                    ticket_id = "INC-2",
                    runbook_id = "rb-denied",
                    environment_profile = "dev-flex",
                }
            )
        ).Status.ShouldBe(422);

        var metrics = (await fixture.Host.CreateClient(null).GetAsync("/metrics")).Text;

        string[] expected =
        [
            "# TYPE worker_assignments_total counter",
            """^worker_assignments_total\{worker_id="[^"]+",status="assigned"\} [1-9]""",
            """^worker_assignments_total\{worker_id="[^"]+",status="active"\} [1-9]""",
            "# TYPE session_state_transitions_total counter",
            """^session_state_transitions_total\{from="none",to="queued"\} [1-9]""",
            """^session_state_transitions_total\{from="[a-z_]+",to="completed"\} [1-9]""",
            "# TYPE execution_step_duration_seconds histogram",
            """^execution_step_duration_seconds_bucket\{environment="dev",connector="[a-z+]+",le="\+Inf"\} [1-9]""",
            "# TYPE approval_wait_duration_seconds histogram",
            """^approval_wait_duration_seconds_count\{environment="dev"\} [1-9]""",
            "# TYPE sandbox_policy_violations_total counter",
            """^sandbox_policy_violations_total\{policy_id="[^"]+"\} [1-9]""",
            "# TYPE credential_fetch_duration_seconds histogram",
            "# TYPE websocket_active_sessions gauge",
            "^websocket_active_sessions [0-9]",
            """^session_assignment_duration_seconds_count\{environment="dev"\} [1-9]""",
            """^journal_append_duration_seconds_count\{outcome="committed"\} [1-9]""",
            "^journal_group_size_sum [1-9]",
            "^grain_mailbox_depth [0-9]",
            "^grain_activations [1-9]",
        ];
        foreach (var line in expected)
            metrics.Split('\n').ShouldContain(l => Regex.IsMatch(l, line, RegexOptions.ExplicitCapture, TimeSpan.FromSeconds(10)), line);
        // Skip Orleans' metrics, because Cavra does not control their label names.
        var cavraMetrics = string.Join('\n', metrics.Split('\n').Where(l => !l.Contains("orleans_", StringComparison.Ordinal)));
        (await PromtoolRunner.RunAndGetErrorsAsync("/", cavraMetrics, "check", "metrics")).ShouldBeEmpty();
    }

    [Fact]
    public void MetricRegistry_ManyLabelValues_LimitsCardinality()
    {
        using var registry = new MetricRegistry();
        var counter = registry.Meter.CreateCounter<long>("things_total", description: "Things");
        for (var n = 0; n < 1000; n++) counter.Add(1, new KeyValuePair<string, object?>("worker_id", $"w-{n}"), new("status", "a\"b\\c\nd"));

        var lines = System.Text.Encoding.UTF8.GetString(registry.RenderPrometheusText()).Split('\n');

        lines.Count(l => l.StartsWith("things_total{", StringComparison.Ordinal)).ShouldBe(201);
        lines.ShouldContain("""things_total{worker_id="other",status="a\"b\\c\nd"} 800""");
    }

    [Fact]
    public void RenderPrometheusText_GaugeThrows_RendersOthersAndCountsFailure()
    {
        using var registry = new MetricRegistry();
        registry.Meter.CreateObservableGauge("broken", ThrowDisposed);
        registry.Meter.CreateObservableGauge("sound", () => 7);

        registry.RenderPrometheusText();
        var lines = System.Text.Encoding.UTF8.GetString(registry.RenderPrometheusText()).Split('\n');

        lines.ShouldContain("sound 7");
        lines.ShouldContain(l => Regex.IsMatch(l, "^metrics_unread_total [1-9]", RegexOptions.None, Regex.InfiniteMatchTimeout));

        static int ThrowDisposed() => throw new ObjectDisposedException("silo");
    }

    [Fact]
    public async Task RenderPrometheusText_SeriesAddedConcurrently_Succeeds()
    {
        using var registry = new MetricRegistry();
        var counters = Enumerable.Range(0, 200).Select(n => registry.Meter.CreateCounter<long>($"things_{n}_total")).ToArray();
        var writer = Task.Run(() =>
        {
            for (var value = 0; value < 200; value++)
                foreach (var counter in counters) counter.Add(1, new KeyValuePair<string, object?>("n", value));
        });

        while (!writer.IsCompleted) registry.RenderPrometheusText().ShouldNotBeEmpty();

        await writer;
    }

    [Fact]
    public async Task Prometheus_ScrapingServer_ReportsHealthyRules()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-prometheus-").FullName;
        var port = FindFreePort();
        var rules = Path.Combine(GeneratedDocument.Root, "deploy", "observability", "prometheus");
        await File.WriteAllTextAsync(Path.Combine(folder, "prometheus.yaml"), $$"""
            global: {scrape_interval: 1s, evaluation_interval: 1s}
            rule_files: ["{{rules}}/recording.rules.yaml", "{{rules}}/alerts.rules.yaml"]
            scrape_configs: [{job_name: cavra, static_configs: [{targets: ["{{fixture.Host.Address.Authority}}"]}]}]
            """
        );
        using var server = Process.Start(
            new ProcessStartInfo(
                "prometheus",
                [
                    $"--config.file={folder}/prometheus.yaml",
                    $"--storage.tsdb.path={folder}/data",
                    $"--web.listen-address=127.0.0.1:{port}",
                    "--log.level=error",
                ]
            )
        )!;
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
        try
        {
            (
                await PollUntilResponseMatchesAsync(http, "/api/v1/query?query=up{job=\"cavra\"}", a =>
                    a["data"]!["result"] is JsonArray { Count: 1 } rows && rows[0]!["value"]![1]!.GetValue<string>() == "1"
                )
            ).ShouldNotBeNull();
            (
                await PollUntilResponseMatchesAsync(http, "/api/v1/query?query=websocket_active_sessions", a => a["data"]!["result"] is JsonArray { Count: 1 })
            ).ShouldNotBeNull();
            var groups = await PollUntilResponseMatchesAsync(http, "/api/v1/rules", a =>
                a["data"]!["groups"]!
                    .AsArray()
                    .SelectMany(g => g!["rules"]!.AsArray())
                    .All(r =>
                        r!["health"]!.GetValue<string>() == "ok"
                        || r["lastEvaluation"]!.GetValue<string>().StartsWith("0001", StringComparison.Ordinal)
                    )
            );
            groups["data"]!["groups"]!.AsArray().Count.ShouldBeGreaterThan(3);
        }
        finally
        {
            server.Kill();
            await server.WaitForExitAsync();
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task<JsonNode> PollUntilResponseMatchesAsync(HttpClient http, string path, Func<JsonNode, bool> predicate)
    {
        JsonNode? response = null;
        var poller = new Poller(TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(200));
        await poller.UntilAsync(async cancellationToken =>
        {
            try
            {
                response = await http.GetFromJsonAsync<JsonNode>(path, cancellationToken);
                return response is not null && predicate(response);
            }
            catch (HttpRequestException)
            {
                // Prometheus is still starting.
                return false;
            }
        }, $"the expected response from {path}");
        return response!;
    }

    private static int FindFreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}
