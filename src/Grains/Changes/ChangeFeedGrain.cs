using Cavra.Actors.Changes;
using Cavra.Actors.Identity;
using Microsoft.Extensions.Logging;
using Orleans.Utilities;

namespace Cavra.Actors.Grains.Changes;

/// <summary>
/// Broadcasts one tenant's changes to subscribers. Subscriptions are held only in memory; subscribers resubscribe after the grain is
/// deactivated.
/// </summary>
[GrainType("changefeed")]
internal sealed class ChangeFeedGrain(TimeProvider time, ILogger<ChangeFeedGrain> log) : Grain, IChangeFeed
{
    private static readonly TimeSpan SubscriptionLifetime = TimeSpan.FromMinutes(1);

    private readonly ObserverManager<IChangeFollower> _followers = new(
        SubscriptionLifetime, log)
    { GetDateTime = () => time.GetUtcNow().UtcDateTime };

    public Task SubscribeAsync(IChangeFollower follower)
    {
        _followers.Subscribe(follower, follower);
        return Task.CompletedTask;
    }

    public Task PublishChangesAsync(ImmutableArray<Change> changes)
    {
        var tenant = new TenantId(this.GetPrimaryKeyString());
        return _followers.Notify(f => f.OnChangesAsync(tenant, changes));
    }
}
