using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Hosts.Connections;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Credentials;

/// <summary>Supplies the credentials for a step execution.</summary>
internal interface ICredentialSource
{
    /// <summary>
    /// Leases the credentials that the step may use and registers every value with the redactor before returning. Secret store failures do
    /// not throw; the result then contains the reason why the step must not start.
    /// </summary>
    /// <param name="redactor">The step's redactor. It is disposed, along with the registered values, when the step finishes.</param>
    Task<StepCredentials> LeaseCredentialsAsync(
        CommandFrame command, ImmutableArray<CredentialUse> uses, Redactor redactor, CancellationToken cancellationToken);

    /// <summary>Creates the provider of SSH login certificates, or returns null if none of the hosts uses certificates.</summary>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    LoginCertificateProvider? CreateCertificateProvider(CommandFrame command, ImmutableArray<PlannedHost> hosts);
}
