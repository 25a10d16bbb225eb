using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Executions;

/// <summary>
/// The feed service is not started in these tests, so it never polls the database. Any event that arrives was published by the session.
/// </summary>
[Collection(ApiCollection.Name)]
public sealed class SessionFeedServiceTests(ApiFixture fixture)
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    private int _ticketCount;

    private IServiceProvider Services => fixture.Host.Api.Services;

    [Fact]
    public async Task AcquireFeed_RunIsCancelled_SignalsThroughTheInbox()
    {
        using var feeds = ActivatorUtilities.CreateInstance<SessionFeedService>(Services);
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        await using var lease = await feeds.AcquireFeedAsync(await StartSessionAsync(tenant));
        var changed = lease.Feed.GetEventsAfter(long.MaxValue).Changed!;

        var cancelled = await tenant.Operator.PostAsync($"/api/v1/executions/{lease.Feed.Head.SessionId}/cancel", new { reason = "test" });

        cancelled.Status.ShouldBeLessThan(300);
        await changed.WaitAsync(WaitTimeout);
        lease.Feed.Follower.ShouldNotBeNull();
        await feeds.StopAsync(CancellationToken.None);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Decision_FeedClockStandsStill_ReachesWatchers(bool approved)
    {
        using var feeds = ActivatorUtilities.CreateInstance<SessionFeedService>(Services, new ManualTimeProvider());
        var tenant = fixture.CreateTenant();
        await using var worker = await tenant.ConnectWorkerAsync();
        var head = await StartSessionAsync(tenant, await tenant.SaveGatedRunbookAsync());
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForEventAsync(head.SessionId.Value, "approval.notified");
        await using var lease = await feeds.AcquireFeedAsync(head).WaitAsync(WaitTimeout);
        lease.Feed.Follower.ShouldNotBeNull();

        await tenant.Approver.PostAsync($"/api/v1/executions/{head.SessionId}/approve", new { step_number = 1, approved, notes = "Checked" });

        await tenant.Viewer.WaitForEventAsync(head.SessionId.Value, "approval.resolved");
        var eventId = (await tenant.Viewer.GetAsync($"/api/v1/executions/{head.SessionId}"))["last_event_seq"].GetInt64();
        while (lease.Feed.GetEventsAfter(eventId - 1).Changed is { } changed) await changed.WaitAsync(WaitTimeout);
        lease.Feed.LastEventId.ShouldBeGreaterThanOrEqualTo(eventId);
        await feeds.StopAsync(CancellationToken.None);
    }

    private async Task<SessionHead> StartSessionAsync(TestTenant tenant, string runbook = "rb-harmless")
    {
        var id = new SessionId(await tenant.StartSessionAsync(runbook, $"INC-{++_ticketCount}"));
        return (await Services.GetRequiredService<ISessionReader>().GetSessionHeadAsync(new(tenant.Name), id, CancellationToken.None))
            .ShouldNotBeNull();
    }
}
