using Cavra.Actors.Sessions;
using Microsoft.Extensions.DependencyInjection;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Cluster;

/// <summary>Tests event streams when a silo is killed or a grain does not respond.</summary>
public sealed class StreamFailureTests
{
    [Fact]
    public async Task ChangeStream_SiloKilled_DeliversLaterChangesWithoutResubscribing()
    {
        await using var cluster = await ClusterTestHarness.StartAsync();
        var (client, silos) = (cluster.Servers.ClientServices, cluster.Servers.Silos);
        // With several tenants, the killed silo almost certainly holds some stream's subscriptions. It is also a subscriber, as with the role "both".
        var readers = await Task.WhenAll(Enumerable.Range(1, 6).Select(n => TestChangeSubscriber.SubscribeAsync(client, $"tenant-{n}")));
        await Task.WhenAll(readers.Select(reader => TestChangeSubscriber.SubscribeAsync(silos[0], reader.Tenant.Value)));
        await PublishAndReceiveAsync(readers[..3], "before", silos[0], silos[1], client);

        await cluster.Servers.KillSiloAsync();
        await PublishAndReceiveAsync(readers, "after", silos[1], client);

        var replacement = await cluster.Servers.Host.StartAdditionalSiloAsync();
        await PublishAndReceiveAsync(readers, "replacement", replacement.ServiceProvider);
    }

    [Fact]
    public async Task SessionStream_SiloKilled_DeliversRemainingEventsToSameInbox()
    {
        await using var cluster = await ClusterTestHarness.StartAsync();
        await cluster.AddWorkerAsync("worker-a", maxConcurrency: 6);
        int[] runs = [1, 2, 3, 4];
        foreach (var run in runs) await cluster.StartSessionAsync(run, Steps(1).WithGatesAt(1));
        foreach (var run in runs) await cluster.WaitForStateAsync(run, SessionState.WaitingForApproval);

        await cluster.CrashSiloAndRecoverAsync();

        foreach (var run in runs)
        {
            await cluster.FollowSessionAsync(run);
            var lastEventId = (await cluster.ReadEventsAsync(run))[^1].EventId;
            var approver = Operator with { Subject = "anna", Roles = ["approver"] };
            (await cluster.GetSessionGrain(run)
                .ExecuteCommandAsync(new DecideStep { Actor = approver, StepNumber = 1, Approved = true })).Refusal.ShouldBeNull();
            await cluster.WaitForStateAsync(run, SessionState.Completed);
            await cluster.WaitForStreamedEventsAsync(run, lastEventId);
        }
    }

    [Fact]
    public async Task ChangeStream_SubscriptionGrainStalled_DoesNotDelayOtherStreams()
    {
        var stall = new StallingFilter("events/changes/stalled");
        await using var cluster = await ClusterTestHarness.StartAsync(new() { ConfigureSilo = s => s.AddSingleton<IIncomingGrainCallFilter>(stall) });
        var (client, silo) = (cluster.Servers.ClientServices, cluster.Servers.Silos[0]);
        var (stalled, healthy) = (await TestChangeSubscriber.SubscribeAsync(client, "stalled"), await TestChangeSubscriber.SubscribeAsync(client, "healthy"));
        await PublishAndReceiveAsync([healthy], "before", silo);

        stall.IsActive = true;
        TestChangeSubscriber.PublishChange(silo, stalled.Tenant, "delayed");
        await stall.Entered.Task.WaitAsync(ClusterTestHarness.WaitTimeout);
        await PublishAndReceiveAsync([healthy], "during", silo);

        stall.Released.SetResult();
        await stalled.WaitForChangesAsync("delayed");
    }

    private static async Task PublishAndReceiveAsync(TestChangeSubscriber[] readers, string name, params IServiceProvider[] servers)
    {
        var changes = servers.Select((server, index) => (Server: server, Id: $"{name} {index}")).ToArray();
        foreach (var reader in readers)
        {
            foreach (var (server, id) in changes) TestChangeSubscriber.PublishChange(server, reader.Tenant, id);
        }

        foreach (var reader in readers) await reader.WaitForChangesAsync([.. changes.Select(change => change.Id)]);
    }

    private sealed class StallingFilter(string grainKey) : IIncomingGrainCallFilter
    {
        public bool IsActive { get; set; }

        public TaskCompletionSource Entered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async Task Invoke(IIncomingGrainCallContext context)
        {
            if (IsActive && context.TargetId.Key.ToString() == grainKey)
            {
                Entered.TrySetResult();
                await Released.Task;
            }

            await context.Invoke();
        }
    }
}
