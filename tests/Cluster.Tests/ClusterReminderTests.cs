using System.Collections.Concurrent;
using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Microsoft.Extensions.DependencyInjection;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Cluster;

/// <summary>
/// Tests that Orleans reminders enforce the deadlines of deactivated grains. The tests read the database directly, so that they do not
/// activate any grain.
/// </summary>
public sealed class ClusterReminderTests
{
    private static readonly TimeSpan ClockStep = TimeSpan.FromSeconds(20);
    private readonly AdvancingClock _clock = new();
    private readonly ReminderRecorder _reminders = new();

    [Fact]
    public async Task WorkerReminder_DeactivatedWithoutHeartbeat_MarksWorkerOffline()
    {
        await using var cluster = await StartClusterAsync(new() { ["WORKERS:OFFLINE_AFTER"] = "3m" });
        var id = (await cluster.AddWorkerAsync("worker-a")).Id;
        var worker = cluster.GetWorkerGrain(id.Value);
        await cluster.StartSessionAsync(1, Steps(1).WithGatesAt(1));
        await cluster.WaitForApprovalAsync(1, 1);
        var assignment = (await cluster.Storage.Workers.ListOpenAssignmentsAsync(id)).ShouldHaveSingleItem();
        var lastHeartbeat = _clock.GetUtcNow();
        await worker.RecordHeartbeatAsync(new() { CurrentLoad = 1, Sessions = [new(assignment.SessionId, assignment.AssignmentId)] });
        await ClusterTestHarness.Poller.UntilAsync(() => HasReminderAsync(cluster, worker));

        await cluster.DeactivateGrainAsync(worker);
        await AdvanceClockUntilAsync(() => Task.FromResult(_reminders.Received.Contains(worker.GetGrainId())));
        await AdvanceClockUntilAsync(async () => (await cluster.Storage.Workers.LoadWorkerAsync(id))!.State == WorkerState.Offline);

        (await worker.GetWorkerViewAsync())!.Reason.ShouldBe("no heartbeat for 180 s");
        _clock.GetUtcNow().ShouldBeGreaterThanOrEqualTo(lastHeartbeat.AddMinutes(3));
    }

    [Fact]
    public async Task ApprovalReminder_DeactivatedPastSla_ExpiresApproval()
    {
        await using var cluster = await StartClusterAsync([]);
        await cluster.AddWorkerAsync("worker-a");
        await cluster.StartSessionAsync(1, Steps(1).WithGatesAt(1));
        var first = await cluster.WaitForApprovalAsync(1, 1);
        var approver = Operator with { Subject = "anna", Roles = ["approver"] };
        await cluster.GetSessionGrain(1).ExecuteCommandAsync(new DecideStep { Actor = approver, StepNumber = 1, Approved = true });
        await cluster.WaitForStateAsync(1, SessionState.Completed);
        // No run waits for this task, so only its own reminder can activate it.
        var request = first.Request with
        {
            ApprovalId = ApprovalId.ForSession(new(1), 2),
            RemindAt = null,
            ExpiresAt = _clock.GetUtcNow()
            .AddDays(1)
        };
        var task = cluster.GetApprovalGrain(request.ApprovalId.Value);
        await task.OpenApprovalAsync(request);
        await AdvanceClockUntilAsync(() => HasReminderAsync(cluster, task));

        await cluster.DeactivateGrainAsync(task);
        _clock.Advance(request.ExpiresAt - _clock.GetUtcNow() - ClockStep);
        await AdvanceClockUntilAsync(
            async () => (await cluster.Storage.Approvals.LoadApprovalAsync(request.ApprovalId))!.State == ApprovalState.Expired);

        var expired = (await cluster.Storage.Approvals.LoadApprovalAsync(request.ApprovalId))!;
        expired.Reason.ShouldBe("sla");
        expired.ResolvedAt!.Value.ShouldBeGreaterThanOrEqualTo(request.ExpiresAt);
        _reminders.Received.ShouldContain(task.GetGrainId());
        await ClusterTestHarness.Poller.UntilAsync(async () => !await HasReminderAsync(cluster, task));
    }

    [Fact]
    public async Task Reminder_SessionAndApprovalDeactivatedPastSla_OpensNextApproval()
    {
        await using var cluster = await StartClusterAsync([]);
        await cluster.AddWorkerAsync("worker-a");
        await cluster.StartSessionAsync(1, Steps(1).WithGatesAt(1));
        var first = (await cluster.WaitForApprovalAsync(1, 1)).Request;
        var task = cluster.GetApprovalGrain(first.ApprovalId.Value);
        await AdvanceClockUntilAsync(() => HasReminderAsync(cluster, task));

        await cluster.DeactivateGrainAsync(cluster.GetSessionGrain(1));
        await cluster.DeactivateGrainAsync(task);
        _clock.Advance(first.ExpiresAt - _clock.GetUtcNow());
        await AdvanceClockUntilAsync(async () => await cluster.Storage.Approvals.LoadApprovalAsync(ApprovalId.ForSession(new(1), 2)) is not null);

        (await cluster.Storage.Approvals.LoadApprovalAsync(first.ApprovalId))!.Reason.ShouldBe("sla");
    }

    private static async Task<bool> HasReminderAsync(ClusterTestHarness cluster, IAddressable grain) =>
        (await cluster.Database.ReadFirstColumnAsync($"SELECT grainid FROM orleans.orleansreminderstable WHERE grainid = '{grain.GetGrainId()}'")).Count > 0;

    private Task<ClusterTestHarness> StartClusterAsync(Dictionary<string, string> settings) => ClusterTestHarness.StartAsync(new()
    {
        Settings = settings,
        Clock = _clock,
        ConfigureSilo = services => services.AddSingleton<IIncomingGrainCallFilter>(_reminders),
    });

    private Task AdvanceClockUntilAsync(Func<Task<bool>> condition) => ClusterTestHarness.Poller.UntilAsync(async () =>
    {
        if (await condition()) return true;
        _clock.Advance(ClockStep);
        return false;
    });

    private sealed class ReminderRecorder : IIncomingGrainCallFilter
    {
        public ConcurrentQueue<GrainId> Received { get; } = new();

        public Task Invoke(IIncomingGrainCallContext context)
        {
            if (context.MethodName == nameof(IRemindable.ReceiveReminder)) Received.Enqueue(context.TargetId);
            return context.Invoke();
        }
    }
}
