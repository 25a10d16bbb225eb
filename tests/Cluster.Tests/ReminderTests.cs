using System.Collections.Concurrent;
using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Microsoft.Extensions.DependencyInjection;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Cluster;

/// <summary>
/// Tests that Orleans reminders enforce the deadlines of deactivated grains. The tests read the database directly, so that they do not
/// activate any grain.
/// </summary>
public sealed class ReminderTests
{
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(20);
    private readonly AdvancingClock _clock = new();
    private readonly ReminderRecorder _reminders = new();

    [Fact]
    public async Task WorkerDeactivatedWhileItHoldsARun_NoHeartbeat_ReminderTakesItOffline()
    {
        await using var cluster = await StartAsync(new() { ["WORKERS:OFFLINE_AFTER"] = "3m" });
        var id = (await cluster.AddWorkerAsync("worker-a")).Id;
        var worker = cluster.Worker(id.Value);
        await cluster.StartRunAsync(1, Steps(1).GatedAt(1));
        await cluster.WaitForApprovalAsync(1, 1);
        var held = (await cluster.Storage.Workers.ListOpenAssignmentsAsync(id)).ShouldHaveSingleItem();
        var lastHeartbeat = _clock.GetUtcNow();
        await worker.RecordHeartbeatAsync(new() { CurrentLoad = 1, Sessions = [new(held.SessionId, held.AssignmentId)] });
        await WholeCluster.Poller.UntilAsync(() => HasReminderAsync(cluster, worker));

        await cluster.DeactivateAsync(worker);
        await AdvanceUntilAsync(() => Task.FromResult(_reminders.Received.Contains(worker.GetGrainId())));
        await AdvanceUntilAsync(async () => (await cluster.Storage.Workers.LoadWorkerAsync(id))!.State == WorkerState.Offline);

        (await worker.GetWorkerViewAsync())!.Reason.ShouldBe("no heartbeat for 180 s");
        _clock.GetUtcNow().ShouldBeGreaterThanOrEqualTo(lastHeartbeat.AddMinutes(3));
    }

    [Fact]
    public async Task ApprovalDeactivatedWhileOpen_SlaPasses_ReminderExpiresItAndIsRemoved()
    {
        await using var cluster = await StartAsync([]);
        await cluster.AddWorkerAsync("worker-a");
        await cluster.StartRunAsync(1, Steps(1).GatedAt(1));
        var first = await cluster.WaitForApprovalAsync(1, 1);
        var approver = Operator with { Subject = "anna", Roles = ["approver"] };
        await cluster.Session(1).ExecuteCommandAsync(new DecideStep { Actor = approver, StepNumber = 1, Approved = true });
        await cluster.UntilAsync(1, SessionState.Completed);
        // No run waits for this task, so only its own reminder can activate it.
        var request = first.Request with
        {
            ApprovalId = ApprovalId.ForSession(new(1), 2),
            RemindAt = null,
            ExpiresAt = _clock.GetUtcNow()
            .AddDays(1)
        };
        var task = cluster.Approval(request.ApprovalId.Value);
        await task.OpenApprovalAsync(request);
        await AdvanceUntilAsync(() => HasReminderAsync(cluster, task));

        await cluster.DeactivateAsync(task);
        _clock.Advance(request.ExpiresAt - _clock.GetUtcNow() - Step);
        await AdvanceUntilAsync(async () => (await cluster.Storage.Approvals.LoadApprovalAsync(request.ApprovalId))!.State == ApprovalState.Expired);

        var expired = (await cluster.Storage.Approvals.LoadApprovalAsync(request.ApprovalId))!;
        expired.Reason.ShouldBe("sla");
        expired.ResolvedAt!.Value.ShouldBeGreaterThanOrEqualTo(request.ExpiresAt);
        _reminders.Received.ShouldContain(task.GetGrainId());
        await WholeCluster.Poller.UntilAsync(async () => !await HasReminderAsync(cluster, task));
    }

    [Fact]
    public async Task RunAndApprovalDeactivated_SlaPasses_RunOpensTheNextApproval()
    {
        await using var cluster = await StartAsync([]);
        await cluster.AddWorkerAsync("worker-a");
        await cluster.StartRunAsync(1, Steps(1).GatedAt(1));
        var first = (await cluster.WaitForApprovalAsync(1, 1)).Request;
        var task = cluster.Approval(first.ApprovalId.Value);
        await AdvanceUntilAsync(() => HasReminderAsync(cluster, task));

        await cluster.DeactivateAsync(cluster.Session(1));
        await cluster.DeactivateAsync(task);
        _clock.Advance(first.ExpiresAt - _clock.GetUtcNow());
        await AdvanceUntilAsync(async () => await cluster.Storage.Approvals.LoadApprovalAsync(ApprovalId.ForSession(new(1), 2)) is not null);

        (await cluster.Storage.Approvals.LoadApprovalAsync(first.ApprovalId))!.Reason.ShouldBe("sla");
    }

    private static async Task<bool> HasReminderAsync(WholeCluster cluster, IAddressable grain) =>
        (await cluster.Database.ReadAsync($"SELECT grainid FROM orleans.orleansreminderstable WHERE grainid = '{grain.GetGrainId()}'")).Count > 0;

    private Task<WholeCluster> StartAsync(Dictionary<string, string> settings) => WholeCluster.StartAsync(new()
    {
        Settings = settings,
        Clock = _clock,
        ConfigureSilo = services => services.AddSingleton<IIncomingGrainCallFilter>(_reminders),
    });

    private Task AdvanceUntilAsync(Func<Task<bool>> condition) => WholeCluster.Poller.UntilAsync(async () =>
    {
        if (await condition()) return true;
        _clock.Advance(Step);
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
