using System.Collections.Frozen;
using Cavra.Actors.Registries;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Registries;
using Cavra.Actors.Sources;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Sources;

/// <summary>Caches the runbook sources in memory and indexes them by the push ID in their webhook URL.</summary>
internal sealed class SourceDirectory(SiloStorage storage, PlannerNotifier planners, TimeProvider time, ILogger<SourceDirectory> log)
    : RegistryDirectory<RunbookSource>(storage, s => s.Sources, time, log, planners), ISourceDirectory
{
    private FrozenDictionary<string, RunbookSource> _byPushId = FrozenDictionary<string, RunbookSource>.Empty;

    public IReadOnlyCollection<RunbookSource> All => Volatile.Read(ref _byPushId).Values;

    public RunbookSource? FindByPushId(string pushId) => Volatile.Read(ref _byPushId).GetValueOrDefault(pushId);

    protected override Task OnRegistriesLoadedAsync(IReadOnlyCollection<Registry<RunbookSource>> registries, CancellationToken cancellationToken)
    {
        Volatile.Write(ref _byPushId, registries.SelectMany(r => r.Items.Values).ToFrozenDictionary(s => s.PushId, StringComparer.Ordinal));
        return Task.CompletedTask;
    }
}
