using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Credentials.Ssh;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Application.Hosts.Certificates;

/// <summary>The SSH CA that hosts of a tenant trust: the installation's own, or Vault's.</summary>
public interface ILoginSigner
{
    /// <summary>Public keys by which hosts trust it, the newest first; none before it is made.</summary>
    /// <exception cref="SealedValueException">This host lacks the key that opens it.</exception>
    /// <exception cref="VaultException">Vault says no or is away.</exception>
    Task<ImmutableArray<string>> PublicKeys(TenantId tenant, CancellationToken cancellationToken);

    /// <summary>Signs with each of its keys, the newest first; none before it is made.</summary>
    /// <exception cref="SealedValueException">This host lacks the key that opens it.</exception>
    /// <exception cref="VaultException">Vault says no or is away.</exception>
    Task<ImmutableArray<SignedCertificate>> Sign(TenantId tenant, SshCertificate certificate, string publicKey);
}

/// <summary>A certificate.</summary>
/// <param name="Line">As the OpenSSH client reads it.</param>
/// <param name="Serial">Its serial number, decimal.</param>
/// <param name="Authority">Fingerprint of the key that signed it.</param>
/// <param name="VaultRequestId">The signing request's id in Vault's audit log, if Vault signed it.</param>
public sealed record SignedCertificate(string Line, string Serial, string Authority, string? VaultRequestId = null);
