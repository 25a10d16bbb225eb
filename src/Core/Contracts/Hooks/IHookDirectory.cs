using Cavra.Actors.Registries;

namespace Cavra.Actors.Hooks;

/// <summary>An in-memory cache of all webhooks, so that a flood of requests to unknown URLs never reaches the database.</summary>
public interface IHookDirectory : IRegistryDirectory<StoredHook>
{
    /// <summary>Returns the webhook with this ID, or null if there is none.</summary>
    StoredHook? FindByHookId(string hookId);
}
