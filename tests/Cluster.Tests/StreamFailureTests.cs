using Cavra.Actors.Sessions;
using Microsoft.Extensions.DependencyInjection;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Cluster;

/// <summary>Tests event streams when a silo is killed or a grain does not respond.</summary>
public sealed class StreamFailureTests
{
    [Fact]
    public async Task SiloKilled_SubscribersGetEveryLaterChange_WithoutSubscribingAgain()
    {
        await using var cluster = await WholeCluster.StartAsync();
        var (client, silos) = (cluster.Servers.ClientServices, cluster.Servers.Silos);
        // With several tenants, the killed silo almost certainly holds some stream's subscriptions. It is also a subscriber, as with the role "both".
        var readers = await Task.WhenAll(Enumerable.Range(1, 6).Select(n => ChangeReader.SubscribeAsync(client, $"tenant-{n}")));
        await Task.WhenAll(readers.Select(reader => ChangeReader.SubscribeAsync(silos[0], reader.Tenant.Value)));
        await PublishAndReceiveAsync(readers[..3], "before", silos[0], silos[1], client);

        await cluster.Servers.KillSiloAsync();
        await PublishAndReceiveAsync(readers, "after", silos[1], client);

        var replacement = await cluster.Servers.Host.StartAdditionalSiloAsync();
        await PublishAndReceiveAsync(readers, "replacement", replacement.ServiceProvider);
    }

    [Fact]
    public async Task SiloKilled_FollowedRuns_PublishTheirRemainingEventsToTheSameInbox()
    {
        await using var cluster = await WholeCluster.StartAsync();
        await cluster.AddWorkerAsync("worker-a", room: 6);
        int[] runs = [1, 2, 3, 4];
        foreach (var run in runs) await cluster.StartRunAsync(run, Steps(1).GatedAt(1));
        foreach (var run in runs) await cluster.UntilAsync(run, SessionState.WaitingForApproval);

        await cluster.CrashAsync();

        foreach (var run in runs)
        {
            await cluster.FollowAsync(run);
            var before = (await cluster.EventsAsync(run))[^1].EventId;
            var approver = Operator with { Subject = "anna", Roles = ["approver"] };
            (await cluster.Session(run)
                .ExecuteCommandAsync(new DecideStep { Actor = approver, StepNumber = 1, Approved = true })).Refusal.ShouldBeNull();
            await cluster.UntilAsync(run, SessionState.Completed);
            await cluster.WaitForStreamedEventsAsync(run, before);
        }
    }

    [Fact]
    public async Task NewStreamWhoseSubscriptionsAreUnreachable_DoesNotDelayOtherStreams()
    {
        var stall = new StallingFilter("events/changes/stalled");
        await using var cluster = await WholeCluster.StartAsync(new() { ConfigureSilo = s => s.AddSingleton<IIncomingGrainCallFilter>(stall) });
        var (client, silo) = (cluster.Servers.ClientServices, cluster.Servers.Silos[0]);
        var (stalled, healthy) = (await ChangeReader.SubscribeAsync(client, "stalled"), await ChangeReader.SubscribeAsync(client, "healthy"));
        await PublishAndReceiveAsync([healthy], "before", silo);

        stall.IsActive = true;
        ChangeReader.Publish(silo, stalled.Tenant, "delayed");
        await stall.Entered.Task.WaitAsync(WholeCluster.Patience);
        await PublishAndReceiveAsync([healthy], "during", silo);

        stall.Released.SetResult();
        await stalled.WaitForAsync("delayed");
    }

    private static async Task PublishAndReceiveAsync(ChangeReader[] readers, string name, params IServiceProvider[] servers)
    {
        var changes = servers.Select((server, index) => (Server: server, Id: $"{name} {index}")).ToArray();
        foreach (var reader in readers)
        {
            foreach (var (server, id) in changes) ChangeReader.Publish(server, reader.Tenant, id);
        }

        foreach (var reader in readers) await reader.WaitForAsync([.. changes.Select(change => change.Id)]);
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
