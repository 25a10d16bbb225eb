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
internal sealed class AccountDirectory(SiloStorage storage, TimeProvider time, WallClock wall, ILogger<AccountDirectory> log)
    : RegistryDirectory<ServiceAccount>(storage, s => s.Accounts, time, log), IAccountDirectory
{
    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan UseInterval = TimeSpan.FromMinutes(1);
    private readonly SiloStorage _storage = storage;
    private readonly ConcurrentDictionary<object, Action> _watchers = new();

    // The last recorded use of each token and whether it has been stored, by token hash. Bounded by the number of tokens.
    private readonly ConcurrentDictionary<string, (DateTimeOffset At, bool IsStored)> _uses = new(StringComparer.Ordinal);
    private FrozenDictionary<string, TokenHolder> _tokens = FrozenDictionary<string, TokenHolder>.Empty;
    private FrozenDictionary<TenantId, AgentStop> _stops = FrozenDictionary<TenantId, AgentStop>.Empty;
    private long _readAt;

    protected override TimeSpan Interval => TimeSpan.FromSeconds(2);

    public AgentStop? AgentStop(TenantId tenant) => Volatile.Read(ref _stops).GetValueOrDefault(tenant);

    public TokenHolder? Known(string hash) => Volatile.Read(ref _tokens).GetValueOrDefault(hash);

    public async ValueTask<TokenHolder?> Find(string hash, CancellationToken cancellationToken)
    {
        if (Known(hash) is { } known) return known;
        // Anyone can send a well-formed but invalid token, so unknown tokens trigger at most one database read per second.
        if (Time.GetElapsedTime(Volatile.Read(ref _readAt)) < LookAgain) return null;
        await Refresh(cancellationToken);
        return Known(hash);
    }

    public void Used(TokenHolder holder)
    {
        var (hash, now) = (holder.Token.Hash, wall.Time.GetUtcNow());
        if (!_uses.TryGetValue(hash, out var last) || now - last.At >= UseInterval) _uses[hash] = (now, false);
    }

    public IDisposable Watch(Action changed)
    {
        var watcher = new Watcher(_watchers);
        _watchers[watcher] = changed;
        return watcher;
    }

    protected override Task<bool> Read(CancellationToken cancellationToken)
    {
        Volatile.Write(ref _readAt, Time.GetTimestamp());
        return base.Read(cancellationToken);
    }

    protected override async Task Take(IReadOnlyCollection<Registry<ServiceAccount>> registries, CancellationToken cancellationToken)
    {
        var stops = await _storage.Storage.Accounts.AgentStops(cancellationToken);
        var holders = from registry in registries
                      from account in registry.Items.Values
                      from token in account.Tokens
                      select new TokenHolder(account, token, account.Kind == AccountKind.Agent ? stops.GetValueOrDefault(registry.Tenant) : null);
        Volatile.Write(ref _tokens, holders.ToFrozenDictionary(h => h.Token.Hash));
        Volatile.Write(ref _stops, stops);
    }

    protected override void Changed()
    {
        foreach (var changed in _watchers.Values) changed();
    }

    protected override async Task Write(CancellationToken cancellationToken)
    {
        var uses = _uses.Where(u => !u.Value.IsStored).ToDictionary(u => u.Key, u => u.Value.At, StringComparer.Ordinal);
        if (uses.Count == 0) return;
        await _storage.Storage.Accounts.SaveUses(uses, cancellationToken);
        foreach (var (hash, at) in uses) _uses.TryUpdate(hash, (at, true), (at, false));
    }

    private sealed class Watcher(ConcurrentDictionary<object, Action> watchers) : IDisposable
    {
        public void Dispose() => watchers.TryRemove(this, out _);
    }
}
