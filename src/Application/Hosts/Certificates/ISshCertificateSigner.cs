using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Credentials.Ssh;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Application.Hosts.Certificates;

/// <summary>The SSH certificate authority (CA) that a tenant's hosts trust: either the built-in CA or Vault.</summary>
public interface ISshCertificateSigner
{
    /// <summary>Returns the CA's public keys, newest first. The result is empty if no CA exists yet.</summary>
    /// <exception cref="SealedValueException">This server lacks the key that decrypts the CA.</exception>
    /// <exception cref="VaultException">Vault rejected the request or is unavailable.</exception>
    Task<ImmutableArray<string>> GetPublicKeysAsync(TenantId tenant, CancellationToken cancellationToken);

    /// <summary>Signs a certificate with each CA key, newest first. The result is empty if no CA exists yet.</summary>
    /// <exception cref="SealedValueException">This server lacks the key that decrypts the CA.</exception>
    /// <exception cref="VaultException">Vault rejected the request or is unavailable.</exception>
    Task<ImmutableArray<SignedCertificate>> SignCertificateAsync(TenantId tenant, SshCertificate certificate, string publicKey);
}

/// <summary>A signed SSH certificate.</summary>
/// <param name="Line">The certificate in OpenSSH format.</param>
/// <param name="Serial">The serial number, in decimal.</param>
/// <param name="Authority">The fingerprint of the CA key that signed the certificate.</param>
/// <param name="VaultRequestId">The ID of the signing request in Vault's audit log, if Vault signed the certificate.</param>
public sealed record SignedCertificate(string Line, string Serial, string Authority, string? VaultRequestId = null);
