using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Faults;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Workers;

/// <summary>
/// Sessions that wait for approval do not occupy a worker slot, so more of them can resume together than the worker's concurrency limit
/// allows to run.
/// </summary>
[Collection(FaultCollection.Name)]
public sealed class ApprovedTogetherTests(FaultInstallation installation)
{
    private const string Waits = "a free slot for step 1 on worker";
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(3);

    [Fact]
    public async Task ThreeRunsApprovedOnAWorkerForOne_RunOneAfterTheOther_AndWhySaysSo()
    {
        await installation.StartWorker("local-2", "--max-concurrency", "1", "--capabilities", "one-at-a-time");
        var client = installation.Client;
        await client.Put("rb-long", """
            runbook_id: rb-long
            title: One step that lasts until it is stopped
            owner: sre
            environments: [dev]
            worker_requirements: {capabilities: [one-at-a-time], network_segment: any}
            steps:
              - {name: one, command: ["/bin/sleep", "3000"], timeout: 1h, critical: true, confidence_score: 0.99}
            """);
        var sessions = new List<long>();
        for (var n = 1; n <= 3; n++) sessions.Add(await client.Start($"TURN-{n}", "rb-long", "dev-flex"));
        foreach (var session in sessions) await client.FollowTo(session, "approval.requested");

        await client.Approve(sessions[0], 1);
        await client.FollowTo(sessions[0], "execution.step.started");
        foreach (var session in sessions.Skip(1))
        {
            await client.Approve(session, 1);
            await UntilItWaits(client, session);
        }

        for (var n = 0; n < sessions.Count - 1; n++)
        {
            await client.Cancel(sessions[n]);
            await client.FollowTo(sessions[n + 1], "execution.step.started");
            foreach (var later in sessions.Skip(n + 2)) (await WaitingFor(client, later)).ShouldStartWith(Waits);
        }

        await client.Cancel(sessions[^1]);
        await client.FollowToEnd(sessions[^1]);
        await installation.StopWorker("local-2");
    }

    private static async Task UntilItWaits(SessionClient client, long session)
    {
        var poller = new Poller(Bound, TimeSpan.FromMilliseconds(100));
        await poller.ReadUntilAsync(() => WaitingFor(client, session), reason => reason.StartsWith(Waits, StringComparison.Ordinal));
    }

    private static async Task<string> WaitingFor(SessionClient client, long session)
    {
        using var answer = await client.Try(HttpMethod.Get, $"/api/v1/executions/{session}/why", null);
        return JsonNode.Parse(await answer.Content.ReadAsStringAsync())!["waiting_for"]?.ToString() ?? "";
    }
}
