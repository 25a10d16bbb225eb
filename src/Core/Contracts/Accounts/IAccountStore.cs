using System.Collections.Frozen;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;

namespace Cavra.Actors.Accounts;

/// <summary>Service accounts, stored. Calls throw <see cref="StoreUnavailableException"/> when the database is away.</summary>
public interface IAccountStore : IRegistryStore<ServiceAccount>
{
    /// <summary>The tenants whose agents are stopped.</summary>
    Task<FrozenDictionary<TenantId, AgentStop>> AgentStops(CancellationToken cancellationToken);

    /// <summary>Stops a tenant's agents, or lets them ask again with null.</summary>
    Task StopAgents(AgentStop? stop, AuditEntry audit);

    /// <summary>Stores when tokens were used last, by their hashes.</summary>
    Task SaveUses(IReadOnlyDictionary<string, DateTimeOffset> uses, CancellationToken cancellationToken);

    /// <summary>Counts a start against the account's budgets, unless one of them is used up.</summary>
    Task<AccountStart> TakeStart(ServiceAccount account, ImmutableArray<string> hosts, DateTimeOffset now);

    /// <summary>Takes a counted start back: no run came of it.</summary>
    Task ReturnStart(TenantId tenant, long start);
}

/// <summary>What became of counting a start.</summary>
/// <param name="Id">Its number; null when a budget is used up.</param>
/// <param name="Host">The host whose budget is used up; null when the account's own is.</param>
/// <param name="FreeAt">When the budget has room again.</param>
public sealed record AccountStart(long? Id, string? Host = null, DateTimeOffset? FreeAt = null);
