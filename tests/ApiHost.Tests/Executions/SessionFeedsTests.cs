using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Executions;

[Collection(ApiCollection.Name)]
public sealed class SessionFeedsTests(ApiFixture fixture)
{
    // Without an answer the session waits for half a minute, and the host logs an error for a page that somebody closed.
    [Fact]
    public async Task News_ThatWasOnItsWayWhenTheLastReaderLeft_IsStillAnswered()
    {
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook();
        var id = await tenant.Start("rb-harmless");
        var follower = await JoinAndLeave(new TenantId(tenant.Name), new SessionId(id));

        // Orleans keeps nothing alive that it calls. On another stack, which has no trace of the reader.
        await Task.Yield();
        GC.Collect();

        await follower.Committed(new SessionNews(1, [])).WaitAsync(TimeSpan.FromSeconds(10));
    }

    private async Task<ISessionFollower> JoinAndLeave(TenantId tenant, SessionId session)
    {
        var services = fixture.Host.Api.Services;
        var head = await services.GetRequiredService<ISessionReader>().Head(tenant, session, CancellationToken.None);
        await using var lease = await services.GetRequiredService<SessionFeeds>().Join(head.ShouldNotBeNull());
        return lease.Feed.Reference.ShouldNotBeNull();
    }
}
