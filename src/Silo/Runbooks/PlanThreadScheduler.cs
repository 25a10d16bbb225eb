using System.Collections.Concurrent;
using Cavra.Actors.Grains.Runbooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Silo.Runbooks;

/// <summary>
/// Runs each plan evaluation on a dedicated thread. On the thread pool, a few large plans would delay every grain and request.
/// </summary>
internal sealed class PlanThreadScheduler : IPlanThreads
{
    // Limits the memory that concurrent large plans use. Each tenant has a separate limit.
    internal const int MaxThreadsPerTenant = 8;

    // Shorter than the response timeout of a grain call, so that no work starts for a caller that has given up.
    private static readonly TimeSpan QueueTimeout = TimeSpan.FromSeconds(20);

    private readonly ConcurrentDictionary<TenantId, SemaphoreSlim> _tenantSlots = new();

    /// <inheritdoc/>
    public async Task<T> RunAsync<T>(TenantId tenant, Func<T> work)
    {
        var slots = _tenantSlots.GetOrAdd(tenant, static _ => new(MaxThreadsPerTenant));
        if (!await slots.WaitAsync(QueueTimeout, PlanningScope.Cancellation))
            throw new TimeoutException($"Tenant {tenant} has reached the limit of {MaxThreadsPerTenant} concurrent plan evaluations. Try again.");
        try
        {
            return await Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
        finally
        {
            slots.Release();
        }
    }
}
