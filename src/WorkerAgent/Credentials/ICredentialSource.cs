using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Credentials;

/// <summary>Where a run's credentials come from.</summary>
internal interface ICredentialSource
{
    /// <summary>
    /// Leases what the run may have. Every value is registered with the redactor before this ends. Does not throw for anything that a store can do:
    /// the answer then says why the step must not start.
    /// </summary>
    /// <param name="redactor">Of this step; disposed, and with it what is registered, when the step has ended.</param>
    Task<StepCredentials> Lease(CommandFrame command, ImmutableArray<CredentialUse> uses, Redactor redactor, CancellationToken cancellationToken);

    /// <summary>What logs in to hosts by certificate; null for a run none of whose hosts takes them.</summary>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    LoginCertificates? Logins(CommandFrame command, ImmutableArray<PlannedHost> hosts);
}
