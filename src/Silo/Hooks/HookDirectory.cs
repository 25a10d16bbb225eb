using System.Collections.Frozen;
using Cavra.Actors.Hooks;
using Cavra.Actors.Registries;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Registries;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Hooks;

/// <summary>An in-memory cache of webhooks, indexed by the ID in their URL.</summary>
internal sealed class HookDirectory(SiloStorage storage, TimeProvider time, ILogger<HookDirectory> log)
    : RegistryDirectory<StoredHook>(storage, s => s.Hooks, time, log), IHookDirectory
{
    private FrozenDictionary<string, StoredHook> _byId = FrozenDictionary<string, StoredHook>.Empty;

    public StoredHook? FindByHookId(string hookId) => Volatile.Read(ref _byId).GetValueOrDefault(hookId);

    protected override Task OnRegistriesLoadedAsync(IReadOnlyCollection<Registry<StoredHook>> registries, CancellationToken cancellationToken)
    {
        Volatile.Write(ref _byId, registries.SelectMany(r => r.Items.Values).ToFrozenDictionary(h => h.Hook.HookId, StringComparer.Ordinal));
        return Task.CompletedTask;
    }
}
