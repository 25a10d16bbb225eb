using System.Collections.Concurrent;
using System.Collections.Frozen;
using Cavra.Actors.Accounts;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Registries;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Accounts;

/// <summary>An in-memory cache of service accounts, indexed by token hash for authenticating requests.</summary>
internal sealed class AccountDirectory(SiloStorage storage, TimeProvider time, WallClock wallClock, ILogger<AccountDirectory> log)
    : RegistryDirectory<ServiceAccount>(storage, s => s.Accounts, time, log), IAccountDirectory
{
    private static readonly TimeSpan MinReloadInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan UsageRecordInterval = TimeSpan.FromMinutes(1);
    private readonly SiloStorage _storage = storage;
    private readonly ConcurrentDictionary<object, Action> _watchers = new();

    // The last recorded use of each token and whether it has been stored, by token hash. Bounded by the number of tokens.
    private readonly ConcurrentDictionary<string, (DateTimeOffset At, bool IsStored)> _lastUses = new(StringComparer.Ordinal);
    private FrozenDictionary<string, TokenHolder> _tokens = FrozenDictionary<string, TokenHolder>.Empty;
    private FrozenDictionary<TenantId, AgentStop> _aiAgentStops = FrozenDictionary<TenantId, AgentStop>.Empty;
    private long _lastReadTimestamp;

    protected override TimeSpan RefreshInterval => TimeSpan.FromSeconds(2);

    public AgentStop? GetAiAgentStop(TenantId tenant) => Volatile.Read(ref _aiAgentStops).GetValueOrDefault(tenant);

    public TokenHolder? FindCachedByTokenHash(string hash) => Volatile.Read(ref _tokens).GetValueOrDefault(hash);

    public async ValueTask<TokenHolder?> FindByTokenHashAsync(string hash, CancellationToken cancellationToken)
    {
        var known = FindCachedByTokenHash(hash);
        if (known is not null) return known;
        // Anyone can send a well-formed but invalid token, so unknown tokens trigger at most one database read per second.
        if (Time.GetElapsedTime(Volatile.Read(ref _lastReadTimestamp)) < MinReloadInterval) return null;
        await RefreshAsync(cancellationToken);
        return FindCachedByTokenHash(hash);
    }

    public void RecordTokenUse(TokenHolder holder)
    {
        var (hash, now) = (holder.Token.Hash, wallClock.Time.GetUtcNow());
        if (!_lastUses.TryGetValue(hash, out var last) || now - last.At >= UsageRecordInterval) _lastUses[hash] = (now, false);
    }

    public IDisposable SubscribeToChanges(Action onChanged)
    {
        var watcher = new ChangeSubscription(_watchers);
        _watchers[watcher] = onChanged;
        return watcher;
    }

    protected override Task<bool> ReloadCacheAsync(CancellationToken cancellationToken)
    {
        Volatile.Write(ref _lastReadTimestamp, Time.GetTimestamp());
        return base.ReloadCacheAsync(cancellationToken);
    }

    protected override async Task OnRegistriesLoadedAsync(
        IReadOnlyCollection<Registry<ServiceAccount>> registries, CancellationToken cancellationToken)
    {
        var stops = await _storage.Storage.Accounts.GetAiAgentStopsAsync(cancellationToken);
        var holders = from registry in registries
                      from account in registry.Items.Values
                      from token in account.Tokens
                      select new TokenHolder(account, token, account.Kind == AccountKind.Agent ? stops.GetValueOrDefault(registry.Tenant) : null);
        Volatile.Write(ref _tokens, holders.ToFrozenDictionary(h => h.Token.Hash));
        Volatile.Write(ref _aiAgentStops, stops);
    }

    protected override void OnCacheChanged()
    {
        foreach (var changed in _watchers.Values) changed();
    }

    protected override async Task FlushPendingWritesAsync(CancellationToken cancellationToken)
    {
        var uses = _lastUses.Where(u => !u.Value.IsStored).ToDictionary(u => u.Key, u => u.Value.At, StringComparer.Ordinal);
        if (uses.Count == 0) return;
        await _storage.Storage.Accounts.SaveTokenLastUsedTimesAsync(uses, cancellationToken);
        foreach (var (hash, usedAt) in uses) _lastUses.TryUpdate(hash, (usedAt, true), (usedAt, false));
    }

    private sealed class ChangeSubscription(ConcurrentDictionary<object, Action> watchers) : IDisposable
    {
        public void Dispose() => watchers.TryRemove(this, out _);
    }
}
