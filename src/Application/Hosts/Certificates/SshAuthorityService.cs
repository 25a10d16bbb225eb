using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Credentials.Ssh;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Application.Hosts.Certificates;

/// <summary>
/// The built-in SSH certificate authorities. Each tenant has its own, because a shared CA would let one tenant's admin log in to another
/// tenant's hosts. The keys are stored encrypted in the database. During rotation a tenant has two CAs, and both sign.
/// </summary>
public sealed class SshAuthorityService(SealedValueService values) : ISshCertificateSigner
{
    /// <inheritdoc/>
    public async Task<ImmutableArray<string>> GetPublicKeysAsync(TenantId tenant, CancellationToken cancellationToken) =>
        await SelectFromAuthoritiesAsync(tenant, authority => authority.PublicKey, cancellationToken);

    /// <inheritdoc/>
    public async Task<ImmutableArray<SignedCertificate>> SignCertificateAsync(TenantId tenant, SshCertificate certificate, string publicKey) =>
        await SelectFromAuthoritiesAsync(
        tenant,
        authority => new SignedCertificate(
            authority.SignCertificate(certificate, publicKey),
            certificate.Serial.ToString(CultureInfo.InvariantCulture),
            InventoryHost.ComputeKeyFingerprint(authority.PublicKey)),
        CancellationToken.None);

    /// <summary>Creates the tenant's first CA. Returns false if one already exists.</summary>
    /// <exception cref="SealedValueException">This server lacks the encryption key.</exception>
    public async Task<bool> TryCreateAuthorityAsync(TenantId tenant) =>
        await LoadAuthorityRowsAsync(tenant, CancellationToken.None) is [] && await AddAuthorityAsync(tenant, 1);

    /// <summary>Starts a rotation by adding a second CA. Returns false unless the tenant has exactly one CA.</summary>
    /// <exception cref="SealedValueException">This server lacks the encryption key.</exception>
    public async Task<bool> TryStartRotationAsync(TenantId tenant) =>
        await LoadAuthorityRowsAsync(tenant, CancellationToken.None) is [var only] && await AddAuthorityAsync(tenant, only.Name.Version + 1);

    /// <summary>Removes the older of two CAs. Returns false unless the tenant has exactly two.</summary>
    public async Task<bool> TryRetireOldAuthorityAsync(TenantId tenant)
    {
        if (await LoadAuthorityRowsAsync(tenant, CancellationToken.None) is not [_, var older])
            return false;
        await values.RemoveUpToVersionAsync(older.Name);
        return true;
    }

    /// <summary>Applies a function to each of the tenant's CAs, newest first.</summary>
    private async Task<ImmutableArray<T>> SelectFromAuthoritiesAsync<T>(
        TenantId tenant, Func<SshCertificateAuthority, T> selector, CancellationToken cancellationToken)
    {
        var results = ImmutableArray.CreateBuilder<T>();
        foreach (var row in await LoadAuthorityRowsAsync(tenant, cancellationToken))
        {
            using var exported = values.DecryptRow(row);
            using var authority = SshCertificateAuthority.ImportPrivateKey(exported.GetSpan());
            results.Add(selector(authority));
        }

        return results.DrainToImmutable();
    }

    private async Task<IReadOnlyList<SealedRow>> LoadAuthorityRowsAsync(TenantId tenant, CancellationToken cancellationToken) =>
    [
        .. (await values.ListByKindAsync(SealedValueKinds.SshAuthority, cancellationToken))
            .Where(r => r.Name.Tenant == tenant.Value)
            .OrderByDescending(r => r.Name.Version),
    ];

    private async Task<bool> AddAuthorityAsync(TenantId tenant, long version)
    {
        using var authority = SshCertificateAuthority.Create();
        using var exported = SecretBuffer.Create(SshCertificateAuthority.MaxExportBytes);
        exported.Truncate(authority.ExportPrivateKey(exported.GetSpan()));
        return await values.TryAddValueAsync(
            new(tenant.Value, SealedValueKinds.SshAuthority, SealedValueKinds.SshAuthority, "", version), exported.Memory, canCreateKey: true);
    }
}
