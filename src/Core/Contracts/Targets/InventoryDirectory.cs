using Cavra.Actors.Identity;
using Cavra.Actors.Registries;

namespace Cavra.Actors.Targets;

/// <summary>The cached targets of all kinds. Changes made on another server appear within seconds.</summary>
public sealed class InventoryDirectory(IEnumerable<IInventorySource> sources)
{
    private readonly ImmutableArray<IInventorySource> _sources = [.. sources];

    /// <summary>A counter that increases with every change. Read it before the snapshot that it labels.</summary>
    public long Version => _sources.Sum(source => source.Version);

    public TargetInventory GetSnapshot(TenantId tenant) =>
        _sources.Aggregate(TargetInventory.Empty, (inventory, source) => source.AddTo(inventory, tenant));

    /// <summary>Reloads all kinds from the store, so that a recent change takes effect immediately.</summary>
    public Task RefreshAsync(CancellationToken cancellationToken) => Task.WhenAll(_sources.Select(source => source.RefreshAsync(cancellationToken)));
}

/// <summary>Supplies the targets of one kind to the <see cref="InventoryDirectory"/>.</summary>
public interface IInventorySource
{
    /// <summary>A counter that increases with every change.</summary>
    long Version { get; }

    TargetInventory AddTo(TargetInventory inventory, TenantId tenant);

    Task RefreshAsync(CancellationToken cancellationToken);
}

/// <summary>Supplies the targets in a registry.</summary>
public sealed class InventorySource<T>(IRegistryDirectory<T> directory) : IInventorySource
    where T : class, IInventoryTarget
{
    public long Version => directory.Version;

    public TargetInventory AddTo(TargetInventory inventory, TenantId tenant) => inventory.With(directory.GetItems(tenant));

    public Task RefreshAsync(CancellationToken cancellationToken) => directory.RefreshAsync(cancellationToken);
}
