using System.Diagnostics;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.Bench.Load;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>large-run</c> scenario: measures peak memory during a rolling update of ten steps on 1,000 hosts, one host at a time, which is a
/// plan of 10,000 steps. It starts the run, reads it in full, restarts the server, approves the run, lets it update some hosts and cancels
/// it. The worker does not execute the commands, so no host is contacted.
/// </summary>
internal sealed class LargeRunScenario : IScenario
{
    private const int HostCount = 1000;
    private const int StepsPerHost = 10;
    private const int StepsToRun = 200;
    private const int MaxServerMegabytes = 400;
    private const string RunbookId = "rb-bench-large";
    private const string CredentialName = "cred-bench-large";
    private const string WorkerId = "local-1";

    public string Name => "large-run";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        await using var installation = await BenchInstallation.StartAsync(noop: true);
        using var proxy = new ByteCountingProxy(installation.Dev.Agent);
        await ReconnectWorkerAsync(installation, proxy, cancellationToken);
        await AddHostsAndRunbookAsync(installation, cancellationToken);
        var worker = installation.WorkerProcesses[WorkerId];
        var (idleServer, idleWorker) = (ReadMegabytes(installation.ApiProcess, "VmRSS:"), ReadMegabytes(worker, "VmRSS:"));
        var bytesBefore = proxy.BytesFromServer;

        var run = await BenchSessionClient.StartSessionAsync(installation, RunbookId, cancellationToken: cancellationToken);
        await WaitForEventAsync(installation, run, "approval.requested", step: null, cancellationToken);
        var assignmentBytes = proxy.BytesFromServer - bytesBefore;
        await ReadRunInFullAsync(installation, run, "waiting_for_approval", cancellationToken);
        var peakBeforeRestart = ReadMegabytes(installation.ApiProcess, "VmHWM:");

        RunningInstallation.SendSignal(installation.ApiProcess, "TERM");
        await installation.ApiProcess.WaitForExitAsync(cancellationToken);
        await installation.StartApiAsync();
        await BenchInstallation.WaitForWorkersAsync(installation, 1);
        await ReadRunInFullAsync(installation, run, "waiting_for_approval", cancellationToken);
        await SendAsync(installation, "approver", $"/api/v1/executions/{run}/approve", """{"step_number":1,"approved":true}""", cancellationToken);
        await WaitForEventAsync(installation, run, "execution.step.completed", StepsToRun, cancellationToken);
        await SendAsync(installation, "operator", $"/api/v1/executions/{run}/cancel", """{"reason":"end of the benchmark"}""", cancellationToken);
        await BenchSessionClient.WaitForSessionEndAsync(installation, run, cancellationToken);
        await ReadRunInFullAsync(installation, run, "cancelled", cancellationToken);
        var peakAfterRestart = ReadMegabytes(installation.ApiProcess, "VmHWM:");

        var peak = Math.Max(peakBeforeRestart, peakAfterRestart);
        context.AddMeasurement(Name, "server: memory before the run (baseline)", idleServer, "MB");
        context.AddMeasurement(Name, "server: peak while starting and reading the run", peakBeforeRestart, "MB");
        context.AddMeasurement(Name, "server: peak while reloading, running and cancelling it", peakAfterRestart, "MB");
        context.AddMeasurement(Name, "server: peak memory, 10 steps on 1,000 hosts", peak, "MB", $"<= {MaxServerMegabytes}", peak <= MaxServerMegabytes);
        context.AddMeasurement(Name, "worker: memory before the run (baseline)", idleWorker, "MB");
        context.AddMeasurement(Name, "worker: peak memory", ReadMegabytes(worker, "VmHWM:"), "MB");
        context.AddMeasurement(Name, "sent to the worker to assign the run", assignmentBytes / 1e6, "MB");
    }

    private static async Task ReconnectWorkerAsync(RunningInstallation installation, ByteCountingProxy proxy, CancellationToken cancellationToken)
    {
        var worker = installation.WorkerProcesses[WorkerId];
        worker.Kill();
        await worker.WaitForExitAsync(cancellationToken);
        installation.WorkerUrlOverrides[WorkerId] = proxy.Address;
        installation.StartWorker(WorkerId, "--bench-noop-executor");
        await BenchInstallation.WaitForWorkersAsync(installation, 1);
    }

    private static async Task AddHostsAndRunbookAsync(RunningInstallation installation, CancellationToken cancellationToken)
    {
        using var admin = installation.CreateClient("admin");
        using var key = new ByteArrayContent("never used"u8.ToArray()) { Headers = { ContentType = new("application/octet-stream") } };
        using var stored = await admin.PutAsync(new Uri($"/api/v1/credentials/{CredentialName}?scope=dev", UriKind.Relative), key, cancellationToken);
        stored.EnsureSuccessStatusCode();
        var hosts = new JsonArray([.. Enumerable.Range(0, HostCount).Select(n => (JsonNode)new JsonObject
        {
            ["name"] = $"web-{n + 1:0000}",
            ["address"] = $"127.1.{n / 250}.{(n % 250) + 1}",
            ["user"] = "deploy",
            ["environment"] = "dev",
            ["labels"] = new JsonObject { ["role"] = "web" },
            ["key_credential"] = CredentialName,
            ["host_keys"] = new JsonArray(CreateHostKey()),
        })]);
        await SendAsync(
            installation, "admin", "/api/v1/hosts/import?source=bench", hosts.ToJsonString(), cancellationToken, "application/octet-stream");

        var yaml = new StringBuilder($"runbook_id: {RunbookId}\ntitle: Update the web servers\nowner: bench\nenvironments: [dev]\nsteps:\n");
        yaml.Append("  - name: Update\n    hosts: role=web\n    rollout: {at_once: 1}\n    steps:\n");
        for (var step = 1; step <= StepsPerHost; step++)
        {
            // Every second command differs from host to host.
            var unit = step % 2 == 0 ? $"app{step}@{{{{host.name}}}}" : $"app{step}";
            yaml.Append($"      - name: Restart service {step}\n        command: [systemctl, restart, \"{unit}\"]\n        critical: true\n");
            yaml.Append($"        rollback: {{command: [systemctl, start, \"{unit}\"]}}\n");
        }

        await BenchInstallation.PutRunbookAsync(installation, RunbookId, yaml.ToString());
    }

    private static string CreateHostKey() =>
        "ssh-ed25519 " + Convert.ToBase64String([.. "\0\0\0\vssh-ed25519\0\0\0 "u8, .. RandomNumberGenerator.GetBytes(32)]);

    /// <summary>Requests the largest responses that contain the run, and checks that the run is complete and in the expected state.</summary>
    private static async Task ReadRunInFullAsync(RunningInstallation installation, long run, string state, CancellationToken cancellationToken)
    {
        using var view = await SendAsync(installation, "operator", $"/api/v1/executions/{run}", null, cancellationToken);
        using var list = await SendAsync(installation, "operator", "/api/v1/executions?limit=5", null, cancellationToken);
        foreach (var element in new[] { view.RootElement, list.RootElement.GetProperty("items")[0] })
        {
            var (actualState, steps) = (element.GetProperty("state").GetString(), element.GetProperty("steps").GetArrayLength());
            if (actualState != state || steps != HostCount * StepsPerHost)
                throw new InvalidOperationException($"run {run} is {actualState} with {steps} steps, expected {state} with {HostCount * StepsPerHost}");
        }

        await CallToolAsync(installation, "get_run", $$"""{"run":{{run}}}""", cancellationToken);
        await CallToolAsync(installation, "list_runs", "{}", cancellationToken);
    }

    private static async Task CallToolAsync(RunningInstallation installation, string tool, string arguments, CancellationToken cancellationToken)
    {
        using var http = installation.CreateClient("operator");
        http.DefaultRequestHeaders.Add("Accept", "application/json, text/event-stream");
        using var call = new StringContent(
            $$"""{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"{{tool}}","arguments":{{arguments}} } }""",
            new MediaTypeHeaderValue("application/json"));
        using var response = await http.PostAsync(new Uri("/mcp", UriKind.Relative), call, cancellationToken);
        var text = await response.Content.ReadAsStringAsync(cancellationToken);
        if (!response.IsSuccessStatusCode || !text.Contains("structuredContent", StringComparison.Ordinal))
            throw new InvalidOperationException($"MCP tool {tool}: {(int)response.StatusCode} {text[..Math.Min(text.Length, 500)]}");
    }

    private static async Task WaitForEventAsync(
        RunningInstallation installation, long run, string type, int? step, CancellationToken cancellationToken)
    {
        for (var since = 0L; ;)
        {
            var path = $"/api/v1/executions/{run}/events?since={since}&limit=1000&wait=25";
            using var page = await SendAsync(installation, "operator", path, null, cancellationToken);
            foreach (var entry in page.RootElement.GetProperty("events").EnumerateArray())
            {
                var name = entry.GetProperty("event").GetString();
                if (name == type && (step is null || entry.GetProperty("step_number").GetInt32() == step))
                    return;
                if (name is "session.paused" or "session.failed" or "session.completed")
                    throw new InvalidOperationException($"run {run} stopped before {type}: {entry}");
            }

            since = page.RootElement.GetProperty("next").GetInt64();
        }
    }

    /// <summary>Sends a POST request, or a GET request if there is no body.</summary>
    private static async Task<JsonDocument> SendAsync(
        RunningInstallation installation, string user, string path, string? body, CancellationToken cancellationToken,
        string contentType = "application/json")
    {
        using var http = installation.CreateClient(user);
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, new Uri(path, UriKind.Relative))
        {
            Content = body is null ? null : new StringContent(body, new MediaTypeHeaderValue(contentType)),
        };
        using var response = await http.SendAsync(request, cancellationToken);
        var content = await response.Content.ReadAsByteArrayAsync(cancellationToken);
        return response.IsSuccessStatusCode ? JsonDocument.Parse(content)
            : throw new InvalidOperationException($"{request.Method} {path}: {(int)response.StatusCode} {Encoding.UTF8.GetString(content)}");
    }

    /// <summary>Reads a memory figure from <c>/proc</c>, in megabytes of one million bytes.</summary>
    private static double ReadMegabytes(Process process, string field)
    {
        var line = File.ReadLines($"/proc/{process.Id}/status").Single(l => l.StartsWith(field, StringComparison.Ordinal));
        return double.Parse(line[field.Length..^2], CultureInfo.InvariantCulture) * 1024 / 1e6;
    }
}
