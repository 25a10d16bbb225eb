using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Faults;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Workers;

/// <summary>
/// Sessions that wait for approval do not occupy a worker slot, so more of them can resume together than the worker's concurrency limit
/// allows to run.
/// </summary>
[Collection(FaultCollection.Name)]
public sealed class WorkerSlotQueueingTests(FaultInstallationFixture installation)
{
    private const string SlotWaitReason = "a free slot for step 1 on worker";
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(3);

    [Fact]
    [CoveredBy(
        "WorkerConcurrencyLimitTests.Commands_ExceedMaxConcurrency_StartInOrder",
        "WorkerConcurrencyLimitTests.Command_RevokedWhileHoldingSlot_PassesSlotToNext",
        "WorkerMachineTests.ReserveSlot_WaitingSessions_FreeSlotsUpToMaxWaiting",
        "SessionGrainTimeoutTests.StepDeadline_StepQueuedOnWorker_KeepsWaitingAndExplainsWhy")]
    public async Task Worker_MoreApprovedSessionsThanSlots_RunsThemInOrder()
    {
        await installation.StartWorkerAsync("local-2", "--max-concurrency", "1", "--capabilities", "one-at-a-time");
        var client = installation.Client;
        await client.PutRunbookAsync("rb-long", """
            runbook_id: rb-long
            title: One step that lasts until it is stopped
            owner: sre
            environments: [dev]
            worker_requirements: {capabilities: [one-at-a-time], network_segment: any}
            steps:
              - {name: one, command: ["/bin/sleep", "3000"], timeout: 1h, critical: true, confidence_score: 0.99}
            """);
        var sessions = new List<long>();
        for (var n = 1; n <= 3; n++) sessions.Add(await client.StartSessionAsync($"TURN-{n}", "rb-long", "dev-flex"));
        foreach (var session in sessions) await client.WaitForEventAsync(session, "approval.requested");

        await client.ApproveStepAsync(sessions[0], 1);
        await client.WaitForEventAsync(sessions[0], "execution.step.started");
        foreach (var session in sessions.Skip(1))
        {
            await client.ApproveStepAsync(session, 1);
            await WaitUntilQueuedForSlotAsync(client, session);
        }

        for (var n = 0; n < sessions.Count - 1; n++)
        {
            await client.CancelSessionAsync(sessions[n]);
            await client.WaitForEventAsync(sessions[n + 1], "execution.step.started");
            foreach (var later in sessions.Skip(n + 2)) (await GetWaitReasonAsync(client, later)).ShouldStartWith(SlotWaitReason);
        }

        await client.CancelSessionAsync(sessions[^1]);
        await client.WaitForEndAsync(sessions[^1]);
        await installation.StopWorkerAsync("local-2");
    }

    private static async Task WaitUntilQueuedForSlotAsync(RetryingSessionClient client, long session)
    {
        var poller = new Poller(WaitTimeout, TimeSpan.FromMilliseconds(100));
        await poller.ReadUntilAsync(() => GetWaitReasonAsync(client, session), reason => reason.StartsWith(SlotWaitReason, StringComparison.Ordinal));
    }

    private static async Task<string> GetWaitReasonAsync(RetryingSessionClient client, long session)
    {
        using var response = await client.SendWithoutRetryAsync(HttpMethod.Get, $"/api/v1/executions/{session}/why", null);
        return JsonNode.Parse(await response.Content.ReadAsStringAsync())!["waiting_for"]?.ToString() ?? "";
    }
}
