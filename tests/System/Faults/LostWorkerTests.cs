using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.History;
using Cavra.Actors.Testing;
using Npgsql;

namespace Cavra.Actors.SystemTests.Faults;

/// <summary>Tests real worker processes that are unresponsive but still alive (B04, B05, B06).</summary>
[Collection(FaultCollection.Name)]
public sealed class LostWorkerTests(FaultInstallation installation)
{
    private SessionClient Client => installation.Client;

    [Fact]
    public async Task B05_WorkerFrozenWhileItsSessionsMoveOn_StartsNothing_ItsResultsAreRefused_ItsProcessesDie()
    {
        var (word, run) = (FaultInstallation.Word(), Guid.NewGuid().ToString("N")[..8]);
        await Client.Put("rb-frozen-tree", Runbook("rb-frozen-tree", $"""
              - name: Runs on with children that left its session
                command: ["/bin/sh", "-c", "(sleep {word} & setsid sleep {word} &); sleep {word}"]
                timeout: 300s
                writable: ["{installation.Marks}"]
                confidence_score: 0.99
                rollback: {Command("echo back >> $0", $"{installation.Marks}/{run}-back")}
            """));
        await Client.Put("rb-frozen-end", Runbook("rb-frozen-end", $"""
              - {Step("Ends while its worker is frozen", "while [ ! -e $0 ]; do sleep 0.05; done", $"{installation.Marks}/{run}-go")}
            """));
        await Client.Put("rb-frozen-next", Runbook("rb-frozen-next", $"""
              - {Step("First", "true")}
              - name: Lies in the socket when the worker wakes
                command: ["/bin/sh", "-c", "echo ran >> $0", "{installation.Marks}/{run}-next"]
                writable: ["{installation.Marks}"]
                critical: true
                rollback: {Command("true")}
            """));
        var tree = await Client.Start($"TREE-{run}", "rb-frozen-tree", "dev-flex");
        var ends = await Client.Start($"ENDS-{run}", "rb-frozen-end", "dev-flex");
        var next = await Client.Start($"NEXT-{run}", "rb-frozen-next", "dev-flex");
        await Client.FollowTo(tree, "execution.step.started");
        await Client.FollowTo(ends, "execution.step.started");
        await Client.FollowTo(next, "approval.requested");
        await FaultInstallation.Poller.UntilAsync(() => FaultInstallation.ProcessesWith(word).Count >= 3);

        RunningInstallation.Signal(installation.Processes.Workers["local-1"], "STOP");
        await Client.Approve(next, 2);
        await File.WriteAllTextAsync($"{installation.Marks}/{run}-go", "");
        installation.Processes.StartWorker("local-2");
        foreach (var session in (long[])[tree, ends, next]) await Client.FollowToPause(session);
        File.Exists($"{installation.Marks}/{run}-back").ShouldBeFalse("the step still runs, so a rollback could overtake it");
        FaultInstallation.ProcessesWith(word).ShouldNotBeEmpty("nobody could stop it");
        RunningInstallation.Signal(installation.Processes.Workers["local-1"], "CONT");

        await FaultInstallation.Poller.UntilAsync(async () =>
            await installation.Audited(
                "action = 'agent.result' AND outcome = 'stale_assignment' AND actor = 'worker:local-1' AND object = $1",
                $"session:{ends}"
            ) > 0
        );
        await installation.WorkerIs("local-1", w => w["state"]!.GetValue<string>() == "idle" && w["transport"] is not null);
        await FaultInstallation.Poller.UntilAsync(() => FaultInstallation.ProcessesWith(word).Count == 0);
        foreach (var session in (long[])[tree, ends, next]) await Client.Cancel(session);
        File.Exists($"{installation.Marks}/{run}-next").ShouldBeFalse("a command that its session had given up was started");
        (await Client.FollowToEnd(ends)).Count(e => e["event"]!.GetValue<string>() == "execution.step.completed").ShouldBe(0);
        await installation.StopWorker("local-2");
        await HistoryChecker.ShouldHold(installation.Database);
    }

    [Fact]
    public async Task B06_NetworkLostWhileACommandRuns_ItEndsAlone_NothingNewStarts_AndItIsReportedOnce()
    {
        var run = Guid.NewGuid().ToString("N")[..8];
        await Client.Put(
            "rb-cut-off",
            Runbook(
                "rb-cut-off",
                $"""
                  - {Step(
                    "Ends without a network",
                    "while [ ! -e $0 ]; do sleep 0.05; done; echo done >> $1",
                    $"{installation.Marks}/{run}-go",
                    $"{installation.Marks}/{run}-one"
                )}
                  - {Step("Must not start", "echo ran >> $0", $"{installation.Marks}/{run}-two")}
                """
            )
        );
        await installation.StopWorker("local-1");
        await using var gate = new NetworkGate(installation.Processes.Dev.Agent);
        installation.Processes.Routes["local-2"] = gate.Address;
        await installation.StartWorker("local-2");
        var session = await Client.Start($"CUT-{run}", "rb-cut-off", "dev-flex");
        await Client.FollowTo(session, "execution.step.started");

        gate.Lose();
        await Client.FollowToPause(session);
        await File.WriteAllTextAsync($"{installation.Marks}/{run}-go", "");
        await FaultInstallation.Poller.UntilAsync(() => File.Exists($"{installation.Marks}/{run}-one"));
        gate.Return();
        await installation.WorkerIs("local-2", w => w["state"]!.GetValue<string>() == "idle" && w["transport"] is not null);
        await Client.Follow(session, e => e["event"]!.GetValue<string>() == "worker.recovered" && e["payload"]!["outcome"] is not null);
        await Client.Cancel(session);

        var told = (await Client.FollowToEnd(session))
            .Where(e => e["event"]!.GetValue<string>() == "worker.recovered" && e["payload"]!["outcome"] is not null)
            .ToList();
        told.ShouldHaveSingleItem()["payload"]!["outcome"]!.GetValue<string>().ShouldBe("succeeded");
        (await installation.Audited("action = 'agent.result' AND outcome = 'stale_assignment' AND object = $1", $"session:{session}")).ShouldBe(1);
        (await File.ReadAllLinesAsync($"{installation.Marks}/{run}-one")).ShouldBe(["done"]);
        File.Exists($"{installation.Marks}/{run}-two").ShouldBeFalse();
        await installation.StopWorker("local-2");
        installation.Processes.Routes.Remove("local-2");
        await installation.StartWorker("local-1");
        await HistoryChecker.ShouldHold(installation.Database);
    }

    [Fact]
    public async Task B04_OrchestratorKilledAndStarted_SilentWorkersAndTheirSessionsGetAFullGrace()
    {
        var (word, run) = (FaultInstallation.Word(), Guid.NewGuid().ToString("N")[..8]);
        await Client.Put("rb-silent", Runbook("rb-silent", $"""
              - {Step("Runs on", $"sleep {word}")}
            """));
        var session = await Client.Start($"SILENT-{run}", "rb-silent", "dev-flex");
        await Client.FollowTo(session, "execution.step.started");

        RunningInstallation.Signal(installation.Processes.Workers["local-1"], "STOP");
        RunningInstallation.Signal(installation.Processes.Api, "KILL");
        await installation.Processes.Api.WaitForExitAsync();
        var restarted = TimeProvider.System.GetUtcNow();
        await installation.Processes.StartApi();
        (await Client.Worker("local-1"))["state"]!.GetValue<string>().ShouldNotBe("offline");
        await installation.WorkerIs("local-1", w => w["state"]!.GetValue<string>() == "offline");
        var lost = (await Client.FollowTo(session, "worker.lost"))[^1];

        (DateTimeOffset.Parse(lost["timestamp"]!.GetValue<string>(), null) - restarted).ShouldBeGreaterThan(FaultInstallation.OfflineAfter);
        (await Offline()).ShouldBeGreaterThan(restarted + FaultInstallation.OfflineAfter);
        RunningInstallation.Signal(installation.Processes.Workers["local-1"], "CONT");
        await installation.WorkerIs("local-1", w => w["state"]!.GetValue<string>() == "idle" && w["transport"] is not null);
        await FaultInstallation.Poller.UntilAsync(() => FaultInstallation.ProcessesWith(word).Count == 0);
        await Client.Cancel(session);
        await HistoryChecker.ShouldHold(installation.Database);

        async Task<DateTimeOffset> Offline()
        {
            await using var source = NpgsqlDataSource.Create(installation.Database + ";Pooling=false");
            await using var command = source.CreateCommand(
                "SELECT max(at) FROM audit_log WHERE action = 'worker.observe' AND object = 'local-1' AND detail = 'offline'"
            );
            return await command.ExecuteScalarAsync() is DateTime at ? new(at) : DateTimeOffset.MinValue;
        }
    }

    private string Step(string name, string script, params string[] arguments) =>
        new JsonObject
        {
            ["name"] = name,
            ["command"] = new JsonArray(["/bin/sh", "-c", script, .. arguments.Select(a => (JsonNode)a)]),
            ["writable"] = new JsonArray(installation.Marks),
            ["timeout"] = "300s",
            ["confidence_score"] = 0.99,
        }.ToJsonString();

    private static string Command(string script, params string[] arguments) =>
        new JsonObject
        {
            ["command"] = new JsonArray(["/bin/sh", "-c", script, .. arguments.Select(a => (JsonNode)a)]),
            ["conditions"] = new JsonArray("failure"),
        }.ToJsonString();

    private static string Runbook(string id, string steps) => $"""
        runbook_id: {id}
        title: A system test
        owner: sre
        environments: [dev]
        steps:
        {steps}
        """;
}
