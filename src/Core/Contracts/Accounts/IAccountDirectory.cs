using Cavra.Actors.Identity;
using Cavra.Actors.Registries;

namespace Cavra.Actors.Accounts;

/// <summary>The service accounts in memory, for authentication and for limits.</summary>
public interface IAccountDirectory : IRegistryDirectory<ServiceAccount>
{
    /// <summary>Why no agent of a tenant may ask for anything now; null while they may.</summary>
    AgentStop? AgentStop(TenantId tenant);

    /// <summary>The account and the token with a hash, in force or not; null when none is known here.</summary>
    TokenHolder? Known(string hash);

    /// <summary>
    /// The same, also for a token that was made a moment ago at another host: it is looked for in the store, though at most once a second.
    /// </summary>
    ValueTask<TokenHolder?> Find(string hash, CancellationToken cancellationToken);

    /// <summary>Notes that a token was used; stored in the background, at most once a minute.</summary>
    void Used(TokenHolder holder);

    /// <summary>Calls back after each change, until the answer is disposed of.</summary>
    IDisposable Watch(Action changed);
}

/// <summary>Whose a token is.</summary>
/// <param name="Account">The account.</param>
/// <param name="Token">Its token.</param>
/// <param name="AgentStop">The stop of all agents, if the account is one's and there is a stop.</param>
public sealed record TokenHolder(ServiceAccount Account, AccountToken Token, AgentStop? AgentStop)
{
    /// <summary>Who asks.</summary>
    public Actor Actor { get; } = Account.ToActor();
}
