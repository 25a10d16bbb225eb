using System.Collections.Concurrent;
using System.Threading.Channels;
using Cavra.Actors.Changes;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Silo.Changes;

/// <summary>
/// Changes that this process has stored but not yet published, by tenant. The storage adds to it after each commit and never blocks on it.
/// </summary>
public sealed class ChangeOutbox
{
    private readonly ConcurrentDictionary<TenantId, PendingChanges> _tenants = new();
    private readonly Channel<bool> _some = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    public void Add(TenantId tenant, Change change)
    {
        _tenants.GetOrAdd(tenant, static _ => new()).Add(change);
        _some.Writer.TryWrite(true);
    }

    /// <summary>Waits until there are changes to publish.</summary>
    internal async Task Some(CancellationToken cancellationToken) => await _some.Reader.ReadAsync(cancellationToken);

    /// <summary>Removes and returns all pending changes, by tenant.</summary>
    internal IEnumerable<(TenantId Tenant, ImmutableArray<Change> Changes)> Take()
    {
        foreach (var (tenant, pending) in _tenants)
        {
            if (pending.Take() is { IsEmpty: false } changes) yield return (tenant, changes);
        }
    }
}
