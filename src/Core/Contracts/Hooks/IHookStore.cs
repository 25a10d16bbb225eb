using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;

namespace Cavra.Actors.Hooks;

/// <summary>Hooks and their deliveries, stored. Calls throw <see cref="StoreUnavailableException"/> when the database is away.</summary>
public interface IHookStore : IRegistryStore<StoredHook>
{
    /// <summary>What the next delivery is judged by.</summary>
    Task<HookHistory> History(HookQuestion question);

    /// <summary>Keeps a delivery's record and what its alerts changed, and removes what is too old; answers the record with its number.</summary>
    Task<HookDelivery> Keep(string hookId, HookDelivery delivery, string? deliveryKey, HookChanges changes);

    /// <summary>Keeps what became of alerts that waited, with an audit row if a person decided it.</summary>
    Task Keep(string hookId, HookChanges changes, DateTimeOffset now, AuditEntry? audit = null);

    /// <summary>What a hook has to do by itself; null when there is no such hook.</summary>
    /// <param name="silentSince">Runs whose alert was heard of after this are left out.</param>
    /// <param name="limit">Most waiting alerts in the answer.</param>
    Task<HookWork?> Work(string hookId, DateTimeOffset silentSince, int limit);

    /// <summary>The hooks that have something to do by themselves.</summary>
    Task<IReadOnlyList<string>> WithWork(DateTimeOffset silentSince, CancellationToken cancellationToken);

    /// <summary>How many alerts wait, by hook; hooks without one are left out.</summary>
    Task<IReadOnlyDictionary<string, int>> Waiting(TenantId tenant, CancellationToken cancellationToken);

    /// <summary>A hook's waiting alerts in their order.</summary>
    Task<Page<WaitingAlert>> Waiting(TenantId tenant, string hookId, int limit, string? cursor, CancellationToken cancellationToken);

    /// <summary>A hook's deliveries, newest first.</summary>
    Task<Page<HookDelivery>> Deliveries(TenantId tenant, string hookId, int limit, string? cursor, CancellationToken cancellationToken);
}

/// <summary>What a receiver asks about before it handles a delivery.</summary>
/// <param name="Tenant">Whose the hook is.</param>
/// <param name="HookId">The hook.</param>
/// <param name="HookName">Its name, under which its runs stand.</param>
/// <param name="DeliveryKey">The delivery's own key, if it has one.</param>
/// <param name="Fingerprints">Its alerts.</param>
/// <param name="Since">From when on starts are counted.</param>
public sealed record HookQuestion(
    TenantId Tenant, string HookId, string HookName, string? DeliveryKey, IReadOnlyCollection<string> Fingerprints, DateTimeOffset Since);

/// <summary>The answer.</summary>
/// <param name="Repeated">The record of the same delivery, when it came before.</param>
/// <param name="Started">Runs that were started in the time asked for.</param>
/// <param name="Live">Runs that are live.</param>
/// <param name="Runs">The runs of the alerts asked for, newest first.</param>
public sealed record HookHistory(HookDelivery? Repeated, int Started, int Live, ImmutableArray<HookRun> Runs)
{
    /// <summary>How many alerts of the hook wait.</summary>
    public int WaitingCount { get; init; }

    /// <summary>Those of them that were asked for.</summary>
    public ImmutableArray<WaitingAlert> Waiting { get; init; } = [];

    /// <summary>The ends of alerts asked for that had no run.</summary>
    public ImmutableArray<AlertEnd> Ends { get; init; } = [];
}

/// <summary>What a delivery, or a turn of waiting alerts, changed besides its record.</summary>
public sealed record HookChanges
{
    /// <summary>Runs that were started, or whose alert is over.</summary>
    public IReadOnlyCollection<HookRun> Runs { get; init; } = [];

    /// <summary>Alerts that wait from now on, in their order.</summary>
    public IReadOnlyCollection<RoutedAlert> Waiting { get; init; } = [];

    /// <summary>Alerts that wait no longer.</summary>
    public IReadOnlyCollection<EndedWait> EndedWaits { get; init; } = [];

    /// <summary>Alerts without a run that are over.</summary>
    public IReadOnlyCollection<AlertEnd> Ends { get; init; } = [];
}

/// <summary>What a hook has to do without a delivery.</summary>
/// <param name="Waiting">The alerts whose turn comes first.</param>
/// <param name="Silent">Live runs whose alert was not heard of for long, though its source repeats what lasts.</param>
public sealed record HookWork(Hook Hook, ImmutableArray<WaitingAlert> Waiting, ImmutableArray<HookRun> Silent);

/// <summary>The run that an alert started.</summary>
public sealed record HookRun(string Fingerprint, string StartsAt, SessionId SessionId, DateTimeOffset StartedAt)
{
    /// <summary>When the alert was over; null while it is not.</summary>
    public DateTimeOffset? ResolvedAt { get; init; }

    /// <summary>Whether the run has not ended.</summary>
    public bool IsLive { get; init; } = true;

    /// <summary>When a delivery named the alert last; null when its silence means nothing.</summary>
    public DateTimeOffset? HeardAt { get; init; }
}
