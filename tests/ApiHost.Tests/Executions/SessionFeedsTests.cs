using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Executions;

/// <summary>
/// The feed service is not started in these tests, so it never polls the database. Any event that arrives was published by the session.
/// </summary>
[Collection(ApiCollection.Name)]
public sealed class SessionFeedsTests(ApiFixture fixture)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private int _tickets;

    private IServiceProvider Services => fixture.Host.Api.Services;

    [Fact]
    public async Task FormatLevelRises_FeedsSwitchFromObserversToTheInbox_AndBothDeliver()
    {
        var format = new SettableFormat { Level = FormatLevel.Sixth };
        using var feeds = ActivatorUtilities.CreateInstance<SessionFeedService>(Services, format);
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook();
        await using var observed = await feeds.AcquireFeedAsync(await StartRunAsync(tenant));
        format.Level = FormatLevel.Seventh;
        await using var streamed = await feeds.AcquireFeedAsync(await StartRunAsync(tenant));

        foreach (var feed in (SessionFeed[])[observed.Feed, streamed.Feed])
        {
            var changed = feed.GetEventsAfter(long.MaxValue).Changed!;
            (await tenant.Operator.Post($"/api/v1/executions/{feed.Head.SessionId}/cancel", new { reason = "test" })).Status.ShouldBeLessThan(300);
            await changed.WaitAsync(Timeout);
        }

        (observed.Feed.ObserverReference is not null, observed.Feed.Follower is not null).ShouldBe((true, false));
        (streamed.Feed.ObserverReference is not null, streamed.Feed.Follower is not null).ShouldBe((false, true));
        await feeds.StopAsync(CancellationToken.None);
    }

    // Without a response, the session would wait 30 seconds and the server would log an error just because a user closed a page.
    [Fact]
    public async Task News_ThatWasOnItsWayWhenTheLastReaderLeft_IsStillAnswered()
    {
        using var feeds = ActivatorUtilities.CreateInstance<SessionFeedService>(Services, new SettableFormat { Level = FormatLevel.Sixth });
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook();
        var follower = await JoinAndLeave(feeds, await StartRunAsync(tenant));

        // Orleans holds observers only weakly. Yield so that the collection runs on a stack with no reference to the reader.
        await Task.Yield();
        GC.Collect();

        await follower.OnEventsCommittedAsync(new SessionNews(1, [])).WaitAsync(TimeSpan.FromSeconds(10));
    }

    private static async Task<ISessionFollower> JoinAndLeave(SessionFeedService feeds, SessionHead head)
    {
        await using var lease = await feeds.AcquireFeedAsync(head);
        return lease.Feed.ObserverReference.ShouldNotBeNull();
    }

    private async Task<SessionHead> StartRunAsync(Tenant tenant)
    {
        var id = new SessionId(await tenant.Start("rb-harmless", $"INC-{++_tickets}"));
        return (await Services.GetRequiredService<ISessionReader>().GetSessionHeadAsync(new(tenant.Name), id, CancellationToken.None))
            .ShouldNotBeNull();
    }
}
