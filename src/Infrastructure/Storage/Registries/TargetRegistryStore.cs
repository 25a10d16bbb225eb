using Cavra.Actors.Access;
using Cavra.Actors.Registries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Storage.Registries;

/// <summary>Stores one kind of target, and remembers the labels of those that are deleted.</summary>
internal sealed class TargetRegistryStore<T>(DatabaseExecutor database, string revisionTable, string itemTable, string documentColumn)
    : RegistryStore<T>(database, revisionTable, itemTable, documentColumn)
    where T : class, IInventoryTarget, IRegistryItem<T>
{
    private const string RememberCte = """
        , remembered AS (
            INSERT INTO removed_targets (tenant_id, key, target)
            SELECT $1, t.key, t.target::jsonb FROM unnest($6::text[], $7::text[]) AS t (key, target) WHERE EXISTS (SELECT FROM won)
            ON CONFLICT (tenant_id, key) DO UPDATE SET target = excluded.target
        )
        """;

    public override Task<bool> SaveAsync(RegistryChange<T> change)
    {
        var removed = change.Removed.Select(AccessTarget.ForRemoved).ToList();
        return SaveWithExtraCtesAsync(
            change,
            RememberCte,
            removed.Select(target => target.Key).ToArray(),
            removed.Select(target => JsonSerializer.Serialize(target, WireJson.Options)).ToArray());
    }
}
