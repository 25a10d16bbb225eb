using Cavra.Actors.Changes;
using Cavra.Actors.Identity;

namespace Cavra.Actors.ApiHost.Endpoints.Changes;

/// <summary>
/// The readers of changes on this host. It follows each tenant that has some, and every five seconds compares with the database what they were told:
/// a lost hint or a dead silo delays a change and never hides it.
/// </summary>
internal sealed partial class ChangeReaders(IClusterClient cluster, IChangeReader table, TimeProvider time, ILogger<ChangeReaders> logger)
    : BackgroundService,
        IChangeFollower
{
    // How long before a row is seen it may have been dated: a commit waits so long for the database at most.
    private static readonly TimeSpan Overlap = TimeSpan.FromSeconds(15);

    // Workers of several tenants belong to none; who reads any tenant follows them too.
    private static readonly TenantId Shared = new("system");
    private static readonly TimeSpan CheckEvery = TimeSpan.FromSeconds(5);
    private readonly Lock _gate = new();
    private readonly Dictionary<TenantId, TenantReaders> _tenants = [];
    private IChangeFollower? _self;

    /// <summary>Begins to read a tenant's changes. Dispose the lease to end.</summary>
    public Lease Join(TenantId tenant)
    {
        var pending = new PendingChanges();
        TenantReaders? readers;
        bool isFirst;
        lock (_gate)
        {
            isFirst = !_tenants.TryGetValue(tenant, out readers);
            readers ??= _tenants[tenant] = new(time.GetUtcNow());
            readers.Add(pending);
        }

        // Not waited for: until the silo answers, the database tells.
        if (isFirst) _ = Follow([tenant, Shared]);
        return new(this, tenant, readers, pending);
    }

    /// <inheritdoc/>
    public Task Changed(TenantId tenant, ImmutableArray<Change> changes)
    {
        TenantReaders[] told;
        lock (_gate) told = tenant == Shared ? [.. _tenants.Values] : _tenants.TryGetValue(tenant, out var readers) ? [readers] : [];
        if (tenant == Shared) changes = [.. changes.Where(c => c.Type == ChangeTypes.Worker).Select(c => c with { Id = null })];
        foreach (var readers in told) readers.Tell(changes);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var tick = new PeriodicTimer(CheckEvery, time);
        while (await tick.WaitForNextTickAsync(stoppingToken))
        {
            KeyValuePair<TenantId, TenantReaders>[] tenants;
            lock (_gate) tenants = [.. _tenants];
            if (tenants.Length == 0) continue;
            // Not waited for: a silo that does not answer must not keep the database from telling.
            _ = Follow([.. tenants.Select(t => t.Key), Shared]);
            foreach (var (tenant, readers) in tenants) await Compare(tenant, readers, stoppingToken);
        }
    }

    private async Task Compare(TenantId tenant, TenantReaders readers, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        try
        {
            var recent = await Since(tenant, readers.ComparedAt, cancellationToken);
            readers.Tell(recent.Changes);
            if (!recent.IsWhole) readers.Tell([.. ChangeTypes.All.Select(type => new Change(type, null, now))]);
            readers.ComparedAt = now;
            readers.Forget(now);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            // The next comparison begins where this one would have.
            CompareFailed(tenant.Value, e.Message);
        }
    }

    private Task<RecentChanges> Since(TenantId tenant, DateTimeOffset time, CancellationToken cancellationToken) =>
        table.Since(tenant, time - Overlap, cancellationToken);

    private async Task Follow(ImmutableArray<TenantId> tenants)
    {
        try
        {
            IChangeFollower self;
            lock (_gate) self = _self ??= cluster.CreateObjectReference<IChangeFollower>(this);
            await Task.WhenAll(tenants.Select(t => cluster.GetGrain<IChangeFeed>(t.Value).Follow(self)));
        }
        catch (Exception e)
        {
            FollowFailed(e.Message);
        }
    }

    private void Leave(TenantId tenant, TenantReaders readers, PendingChanges pending)
    {
        // The grain forgets this host by itself when no other reader comes.
        lock (_gate)
        {
            if (readers.RemoveLast(pending)) _tenants.Remove(tenant);
        }
    }

    [LoggerMessage(5204, LogLevel.Warning, "Tenant {TenantId}: what readers were told could not be compared with the database: {Reason}")]
    private partial void CompareFailed(string tenantId, string reason);

    [LoggerMessage(5205, LogLevel.Warning, "Changes cannot be followed for now and are read from the database: {Reason}")]
    private partial void FollowFailed(string reason);

    /// <summary>A reader's place.</summary>
    internal sealed class Lease(ChangeReaders owner, TenantId tenant, TenantReaders readers, PendingChanges pending) : IDisposable
    {
        /// <summary>What it has not taken yet.</summary>
        public PendingChanges Pending { get; } = pending;

        /// <summary>Adds what changed since a time; false when that is too much to say one by one.</summary>
        public async Task<bool> Resume(DateTimeOffset since, CancellationToken cancellationToken)
        {
            var missed = await owner.Since(tenant, since, cancellationToken);
            foreach (var change in missed.Changes) Pending.Add(change);
            return missed.IsWhole;
        }

        /// <inheritdoc/>
        public void Dispose() => owner.Leave(tenant, readers, Pending);
    }
}
