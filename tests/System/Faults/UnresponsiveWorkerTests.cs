using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.History;
using Cavra.Actors.Testing;
using Npgsql;

namespace Cavra.Actors.SystemTests.Faults;

/// <summary>Tests real worker processes that are unresponsive but still alive (B04, B05, B06).</summary>
[Collection(FaultCollection.Name)]
public sealed class UnresponsiveWorkerTests(FaultInstallationFixture installation)
{
    private RetryingSessionClient Client => installation.Client;

    [Fact]
    public async Task B05_Worker_ThawedAfterFailover_IsFencedOff()
    {
        var (marker, testId) = (FaultInstallationFixture.CreateProcessMarker(), Guid.NewGuid().ToString("N")[..8]);
        await Client.PutRunbookAsync("rb-frozen-tree", BuildRunbookYaml("rb-frozen-tree", $"""
              - name: Runs on with children that left its session
                command: ["/bin/sh", "-c", "(sleep {marker} & setsid sleep {marker} &); sleep {marker}"]
                timeout: 300s
                writable: ["{installation.MarkerDirectory}"]
                confidence_score: 0.99
                rollback: {BuildRollbackJson("echo back >> $0", $"{installation.MarkerDirectory}/{testId}-back")}
            """));
        await Client.PutRunbookAsync("rb-frozen-end", BuildRunbookYaml("rb-frozen-end", $"""
              - {BuildStepJson("Ends while its worker is frozen", "while [ ! -e $0 ]; do sleep 0.05; done", $"{installation.MarkerDirectory}/{testId}-go")}
            """));
        await Client.PutRunbookAsync("rb-frozen-next", BuildRunbookYaml("rb-frozen-next", $"""
              - {BuildStepJson("First", "true")}
              - name: Lies in the socket when the worker wakes
                command: ["/bin/sh", "-c", "echo ran >> $0", "{installation.MarkerDirectory}/{testId}-next"]
                writable: ["{installation.MarkerDirectory}"]
                critical: true
                rollback: {BuildRollbackJson("true")}
            """));
        var treeSession = await Client.StartSessionAsync($"TREE-{testId}", "rb-frozen-tree", "dev-flex");
        var endingSession = await Client.StartSessionAsync($"ENDS-{testId}", "rb-frozen-end", "dev-flex");
        var gatedSession = await Client.StartSessionAsync($"NEXT-{testId}", "rb-frozen-next", "dev-flex");
        await Client.WaitForEventAsync(treeSession, "execution.step.started");
        await Client.WaitForEventAsync(endingSession, "execution.step.started");
        await Client.WaitForEventAsync(gatedSession, "approval.requested");
        await FaultInstallationFixture.Poller.UntilAsync(() => FaultInstallationFixture.FindProcessesWithMarker(marker).Count >= 3);

        RunningInstallation.SendSignal(installation.Processes.WorkerProcesses["local-1"], "STOP");
        await Client.ApproveStepAsync(gatedSession, 2);
        await File.WriteAllTextAsync($"{installation.MarkerDirectory}/{testId}-go", "");
        installation.Processes.StartWorker("local-2");
        foreach (var session in (long[])[treeSession, endingSession, gatedSession]) await Client.WaitForPauseAsync(session);
        File.Exists($"{installation.MarkerDirectory}/{testId}-back").ShouldBeFalse("the step still runs, so a rollback could overtake it");
        FaultInstallationFixture.FindProcessesWithMarker(marker).ShouldNotBeEmpty("nobody could stop it");
        RunningInstallation.SendSignal(installation.Processes.WorkerProcesses["local-1"], "CONT");

        await FaultInstallationFixture.Poller.UntilAsync(async () =>
            await installation.CountAuditRowsAsync(
                "action = 'agent.result' AND outcome = 'stale_assignment' AND actor = 'worker:local-1' AND object = $1",
                $"session:{endingSession}"
            ) > 0
        );
        await installation.WaitForWorkerAsync("local-1", w => w["state"]!.GetValue<string>() == "idle" && w["transport"] is not null);
        await FaultInstallationFixture.Poller.UntilAsync(() => FaultInstallationFixture.FindProcessesWithMarker(marker).Count == 0);
        foreach (var session in (long[])[treeSession, endingSession, gatedSession]) await Client.CancelSessionAsync(session);
        File.Exists($"{installation.MarkerDirectory}/{testId}-next").ShouldBeFalse("a command that its session had given up was started");
        (await Client.WaitForEndAsync(endingSession)).Count(e => e["event"]!.GetValue<string>() == "execution.step.completed").ShouldBe(0);
        await installation.StopWorkerAsync("local-2");
        await StoredHistoryChecker.AssertHistoryValidAsync(installation.Database);
    }

    [Fact]
    public async Task B06_Worker_PartitionedDuringStep_ReportsLateResultOnce()
    {
        var testId = Guid.NewGuid().ToString("N")[..8];
        await Client.PutRunbookAsync(
            "rb-cut-off",
            BuildRunbookYaml(
                "rb-cut-off",
                $"""
                  - {BuildStepJson(
                    "Ends without a network",
                    "while [ ! -e $0 ]; do sleep 0.05; done; echo done >> $1",
                    $"{installation.MarkerDirectory}/{testId}-go",
                    $"{installation.MarkerDirectory}/{testId}-one"
                )}
                  - {BuildStepJson("Must not start", "echo ran >> $0", $"{installation.MarkerDirectory}/{testId}-two")}
                """
            )
        );
        await installation.StopWorkerAsync("local-1");
        await using var proxy = new PartitioningTcpProxy(installation.Processes.Dev.Agent);
        installation.Processes.WorkerUrlOverrides["local-2"] = proxy.Address;
        await installation.StartWorkerAsync("local-2");
        var session = await Client.StartSessionAsync($"CUT-{testId}", "rb-cut-off", "dev-flex");
        await Client.WaitForEventAsync(session, "execution.step.started");

        proxy.StartPartition();
        await Client.WaitForPauseAsync(session);
        await File.WriteAllTextAsync($"{installation.MarkerDirectory}/{testId}-go", "");
        await FaultInstallationFixture.Poller.UntilAsync(() => File.Exists($"{installation.MarkerDirectory}/{testId}-one"));
        proxy.EndPartition();
        await installation.WaitForWorkerAsync("local-2", w => w["state"]!.GetValue<string>() == "idle" && w["transport"] is not null);
        await Client.ReadEventsUntilAsync(session, e => e["event"]!.GetValue<string>() == "worker.recovered" && e["payload"]!["outcome"] is not null);
        await Client.CancelSessionAsync(session);

        var recoveredEvents = (await Client.WaitForEndAsync(session))
            .Where(e => e["event"]!.GetValue<string>() == "worker.recovered" && e["payload"]!["outcome"] is not null)
            .ToList();
        recoveredEvents.ShouldHaveSingleItem()["payload"]!["outcome"]!.GetValue<string>().ShouldBe("succeeded");
        (await installation.CountAuditRowsAsync("action = 'agent.result' AND outcome = 'stale_assignment' AND object = $1", $"session:{session}")).ShouldBe(1);
        (await File.ReadAllLinesAsync($"{installation.MarkerDirectory}/{testId}-one")).ShouldBe(["done"]);
        File.Exists($"{installation.MarkerDirectory}/{testId}-two").ShouldBeFalse();
        await installation.StopWorkerAsync("local-2");
        installation.Processes.WorkerUrlOverrides.Remove("local-2");
        await installation.StartWorkerAsync("local-1");
        await StoredHistoryChecker.AssertHistoryValidAsync(installation.Database);
    }

    [Fact]
    [CoveredBy(
        "WorkerMachineTimeoutTests.B04_RestoreStatus_SilentWorker_GetsFullGracePeriod",
        "WorkerGrainTests.B04_GetWorkerView_SilentFor20SecondsAfterRestart_IsNotOffline",
        "UnresponsiveWorkerTests.B05_Worker_ThawedAfterFailover_IsFencedOff")]
    public async Task B04_ServerRestart_SilentWorker_GetsFullGracePeriod()
    {
        var (marker, testId) = (FaultInstallationFixture.CreateProcessMarker(), Guid.NewGuid().ToString("N")[..8]);
        await Client.PutRunbookAsync("rb-silent", BuildRunbookYaml("rb-silent", $"""
              - {BuildStepJson("Runs on", $"sleep {marker}")}
            """));
        var session = await Client.StartSessionAsync($"SILENT-{testId}", "rb-silent", "dev-flex");
        await Client.WaitForEventAsync(session, "execution.step.started");

        RunningInstallation.SendSignal(installation.Processes.WorkerProcesses["local-1"], "STOP");
        RunningInstallation.SendSignal(installation.Processes.ApiProcess, "KILL");
        await installation.Processes.ApiProcess.WaitForExitAsync();
        var restartedAt = TimeProvider.System.GetUtcNow();
        await installation.Processes.StartApiAsync();
        (await Client.GetWorkerAsync("local-1"))["state"]!.GetValue<string>().ShouldNotBe("offline");
        await installation.WaitForWorkerAsync("local-1", w => w["state"]!.GetValue<string>() == "offline");
        var lost = (await Client.WaitForEventAsync(session, "worker.lost"))[^1];

        (DateTimeOffset.Parse(lost["timestamp"]!.GetValue<string>(), null) - restartedAt).ShouldBeGreaterThan(FaultInstallationFixture.OfflineTimeout);
        (await GetMarkedOfflineTimeAsync()).ShouldBeGreaterThan(restartedAt + FaultInstallationFixture.OfflineTimeout);
        RunningInstallation.SendSignal(installation.Processes.WorkerProcesses["local-1"], "CONT");
        await installation.WaitForWorkerAsync("local-1", w => w["state"]!.GetValue<string>() == "idle" && w["transport"] is not null);
        await FaultInstallationFixture.Poller.UntilAsync(() => FaultInstallationFixture.FindProcessesWithMarker(marker).Count == 0);
        await Client.CancelSessionAsync(session);
        await StoredHistoryChecker.AssertHistoryValidAsync(installation.Database);

        async Task<DateTimeOffset> GetMarkedOfflineTimeAsync()
        {
            await using var source = NpgsqlDataSource.Create(installation.Database + ";Pooling=false");
            await using var command = source.CreateCommand(
                "SELECT max(at) FROM audit_log WHERE action = 'worker.observe' AND object = 'local-1' AND detail = 'offline'"
            );
            return await command.ExecuteScalarAsync() is DateTime timestamp ? new(timestamp) : DateTimeOffset.MinValue;
        }
    }

    private string BuildStepJson(string name, string script, params string[] arguments) =>
        new JsonObject
        {
            ["name"] = name,
            ["command"] = new JsonArray(["/bin/sh", "-c", script, .. arguments.Select(a => (JsonNode)a)]),
            ["writable"] = new JsonArray(installation.MarkerDirectory),
            ["timeout"] = "300s",
            ["confidence_score"] = 0.99,
        }.ToJsonString();

    private static string BuildRollbackJson(string script, params string[] arguments) =>
        new JsonObject
        {
            ["command"] = new JsonArray(["/bin/sh", "-c", script, .. arguments.Select(a => (JsonNode)a)]),
            ["conditions"] = new JsonArray("failure"),
        }.ToJsonString();

    private static string BuildRunbookYaml(string id, string steps) => $"""
        runbook_id: {id}
        title: A system test
        owner: sre
        environments: [dev]
        steps:
        {steps}
        """;
}
