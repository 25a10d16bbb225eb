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
    private readonly ConcurrentDictionary<TenantId, PendingChangeBuffer> _tenants = new();
    private readonly Channel<bool> _signal = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    public void AddChange(TenantId tenant, Change change)
    {
        _tenants.GetOrAdd(tenant, static _ => new()).Add(change);
        _signal.Writer.TryWrite(true);
    }

    /// <summary>Waits until there are changes to publish.</summary>
    internal async Task WaitForChangesAsync(CancellationToken cancellationToken) => await _signal.Reader.ReadAsync(cancellationToken);

    /// <summary>Removes and returns all pending changes, by tenant.</summary>
    internal IEnumerable<(TenantId Tenant, ImmutableArray<Change> Changes)> DequeueAll()
    {
        foreach (var (tenant, pending) in _tenants)
        {
            if (pending.DequeueAll() is { IsEmpty: false } changes)
                yield return (tenant, changes);
        }
    }
}
