using System.Collections.Frozen;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;

namespace Cavra.Actors.Accounts;

/// <summary>Persists service accounts. Methods throw <see cref="StoreUnavailableException"/> when the database is unavailable.</summary>
public interface IAccountStore : IRegistryStore<ServiceAccount>
{
    /// <summary>Returns the AI agent suspension of each tenant that has one.</summary>
    Task<FrozenDictionary<TenantId, AgentStop>> GetAiAgentStopsAsync(CancellationToken cancellationToken);

    /// <summary>Suspends a tenant's AI agents, or lifts the suspension if <paramref name="suspension"/> is null.</summary>
    Task SetAiAgentStopAsync(AgentStop? suspension, AuditEntry audit);

    /// <summary>Saves each token's last-used time, keyed by token hash.</summary>
    Task SaveTokenLastUsedTimesAsync(IReadOnlyDictionary<string, DateTimeOffset> lastUsedByHash, CancellationToken cancellationToken);

    /// <summary>Reserves one session start from the account's budgets, unless a budget is exhausted.</summary>
    Task<StartReservationResult> ReserveSessionStartAsync(ServiceAccount account, ImmutableArray<string> hosts, DateTimeOffset now);

    /// <summary>Reserves one read from the account's budget for reads, unless it is exhausted.</summary>
    Task<StartReservationResult> ReserveReadAsync(ServiceAccount account, DateTimeOffset now);

    /// <summary>Releases a reservation that did not result in a session.</summary>
    Task ReleaseSessionStartAsync(TenantId tenant, long reservationId);
}

/// <summary>The result of reserving a session start from a service account's budgets.</summary>
/// <param name="Id">The reservation ID, or null if a budget is exhausted.</param>
/// <param name="Host">The host whose budget is exhausted, or null if the account's overall budget is exhausted.</param>
/// <param name="AvailableAt">When the budget next allows a start.</param>
public sealed record StartReservationResult(long? Id, string? Host = null, DateTimeOffset? AvailableAt = null);
