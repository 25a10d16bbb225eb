using Cavra.Actors.Identity;
using Cavra.Actors.Registries;

namespace Cavra.Actors.Accounts;

/// <summary>An in-memory cache of service accounts, used to authenticate requests and enforce limits.</summary>
public interface IAccountDirectory : IRegistryDirectory<ServiceAccount>
{
    /// <summary>Returns the suspension that blocks the tenant's AI agents, or null if they are not suspended.</summary>
    AgentStop? GetAiAgentStop(TenantId tenant);

    /// <summary>
    /// Returns the cached token with this hash and its account, even if the token is expired or revoked. Returns null on a cache miss.
    /// </summary>
    TokenHolder? FindCachedByTokenHash(string hash);

    /// <summary>
    /// Looks up a token in the cache and then in the store, so that a token just created on another server is found. Queries the store at
    /// most once per second.
    /// </summary>
    ValueTask<TokenHolder?> FindByTokenHashAsync(string hash, CancellationToken cancellationToken);

    /// <summary>Records that a token was used. The time is saved in the background, at most once per minute.</summary>
    void RecordTokenUse(TokenHolder holder);

    /// <summary>Invokes the callback after each change until the returned subscription is disposed.</summary>
    IDisposable SubscribeToChanges(Action onChanged);
}

/// <summary>A token together with the service account that owns it.</summary>
/// <param name="AgentStop">The tenant's AI agent suspension, if there is one and the account belongs to an AI agent.</param>
public sealed record TokenHolder(ServiceAccount Account, AccountToken Token, AgentStop? AgentStop)
{
    /// <summary>The identity under which the token's requests run.</summary>
    public Actor Actor { get; } = Account.ToActor();
}
