using Cavra.Actors.Application.Registries;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Hosts.Certificates;

/// <summary>Shows, creates and rotates the SSH certificate authority that a tenant's hosts trust, and audits each change.</summary>
public sealed class HostCaService(SshAuthorityService authorities, ISshCertificateSigner signer, IAuditLog audit, TimeProvider time)
{
    public async Task<EditResult<HostCaAnswer>> ListKeysAsync(TenantId tenant, CancellationToken cancellationToken)
    {
        try
        {
            var keys = await signer.GetPublicKeysAsync(tenant, cancellationToken);
            return new(new HostCaAnswer([.. keys.Select(key => new HostCaKey(key, InventoryHost.ComputeKeyFingerprint(key)))]));
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException or VaultException)
        {
            return EditResult<HostCaAnswer>.FromRefusal(ApiError.CredentialStore, e.Message);
        }
    }

    public Task<EditResult<HostCaAnswer>> CreateAsync(ChangeAuthor author) =>
        UpdateAsync(author, "host_ca.create", authorities.TryCreateAuthorityAsync);

    public Task<EditResult<HostCaAnswer>> RotateAsync(ChangeAuthor author) =>
        UpdateAsync(author, "host_ca.rotate", authorities.TryStartRotationAsync);

    public Task<EditResult<HostCaAnswer>> RetireAsync(ChangeAuthor author) =>
        UpdateAsync(author, "host_ca.retire", authorities.TryRetireOldAuthorityAsync);

    private async Task<EditResult<HostCaAnswer>> UpdateAsync(ChangeAuthor author, string auditAction, Func<TenantId, Task<bool>> tryUpdate)
    {
        if (signer != authorities)
        {
            return EditResult<HostCaAnswer>.FromRefusal(
                ApiError.ValidationFailed, "The SSH CA is managed in Vault (CAVRA_VAULT__SSH_ROLE). Change it in Vault.");
        }

        try
        {
            if (await tryUpdate(author.Actor.Tenant))
                await audit.WriteEntryAsync(author.CreateAuditEntry(time.GetUtcNow(), auditAction, "ssh_ca", null), CancellationToken.None);
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException)
        {
            return EditResult<HostCaAnswer>.FromRefusal(ApiError.CredentialStore, e.Message);
        }

        return await ListKeysAsync(author.Actor.Tenant, CancellationToken.None);
    }
}

/// <summary>The public keys of the SSH certificate authorities that are currently valid.</summary>
public sealed record HostCaAnswer(ImmutableArray<HostCaKey> Keys);

/// <summary>A public key in the format <c>TYPE BASE64</c>, and its fingerprint.</summary>
public sealed record HostCaKey(string PublicKey, string Fingerprint);
