using Cavra.Actors.Registries;

namespace Cavra.Actors.Hooks;

/// <summary>All hooks in memory, so that a flood of deliveries to addresses that do not exist asks no database.</summary>
public interface IHookDirectory : IRegistryDirectory<StoredHook>
{
    /// <summary>The hook of an address; null when there is none.</summary>
    StoredHook? Find(string hookId);
}
