using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Notifications;

/// <summary>Holds a tenant's Slack connections, casts the votes that arrive on them, and updates its messages.</summary>
public interface ISlackAppRunner
{
    /// <summary>Runs on the thread pool until it is cancelled or the tenant's Slack channels change. It never fails.</summary>
    Task RunAsync(TenantId tenant, CancellationToken cancellationToken);

    /// <summary>Returns the name and the problem of each channel whose buttons do not work.</summary>
    Task<ImmutableArray<NamedValue>> ListProblemsAsync(TenantId tenant, CancellationToken cancellationToken);
}
