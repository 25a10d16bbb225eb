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
public sealed class SshAuthorities(SealedValues values) : ILoginSigner
{
    /// <inheritdoc/>
    public async Task<ImmutableArray<string>> PublicKeys(TenantId tenant, CancellationToken cancellationToken) =>
        await Each(tenant, authority => authority.PublicKey, cancellationToken);

    /// <inheritdoc/>
    public async Task<ImmutableArray<SignedCertificate>> Sign(TenantId tenant, SshCertificate certificate, string publicKey) => await Each(
        tenant,
        authority => new SignedCertificate(
            authority.Sign(certificate, publicKey),
            certificate.Serial.ToString(CultureInfo.InvariantCulture),
            InventoryHost.FingerprintOf(authority.PublicKey)),
        CancellationToken.None);

    /// <summary>Creates the tenant's first CA. Returns false if one already exists.</summary>
    /// <exception cref="SealedValueException">This server lacks the encryption key.</exception>
    public async Task<bool> Create(TenantId tenant) =>
        await Rows(tenant, CancellationToken.None) is [] && await Add(tenant, 1);

    /// <summary>Starts a rotation by adding a second CA. Returns false unless the tenant has exactly one CA.</summary>
    /// <exception cref="SealedValueException">This server lacks the encryption key.</exception>
    public async Task<bool> Rotate(TenantId tenant) =>
        await Rows(tenant, CancellationToken.None) is [var only] && await Add(tenant, only.Name.Version + 1);

    /// <summary>Removes the older of two CAs. Returns false unless the tenant has exactly two.</summary>
    public async Task<bool> Retire(TenantId tenant)
    {
        if (await Rows(tenant, CancellationToken.None) is not [_, var former]) return false;
        await values.Remove(former.Name);
        return true;
    }

    /// <summary>Applies a function to each of the tenant's CAs, newest first.</summary>
    private async Task<ImmutableArray<T>> Each<T>(TenantId tenant, Func<SshAuthority, T> ask, CancellationToken cancellationToken)
    {
        var answers = ImmutableArray.CreateBuilder<T>();
        foreach (var row in await Rows(tenant, cancellationToken))
        {
            using var exported = values.Open(row);
            using var authority = SshAuthority.Import(exported.GetSpan());
            answers.Add(ask(authority));
        }

        return answers.DrainToImmutable();
    }

    private async Task<IReadOnlyList<SealedRow>> Rows(TenantId tenant, CancellationToken cancellationToken) =>
    [
        .. (await values.All(SealedKind.SshAuthority, cancellationToken))
            .Where(r => r.Name.Tenant == tenant.Value)
            .OrderByDescending(r => r.Name.Version),
    ];

    private async Task<bool> Add(TenantId tenant, long version)
    {
        using var made = SshAuthority.Create();
        using var exported = SecretBuffer.Create(SshAuthority.ExportLimit);
        exported.Shorten(made.Export(exported.GetSpan()));
        return await values.Put(new(tenant.Value, SealedKind.SshAuthority, SealedKind.SshAuthority, "", version), exported.Memory, mayMakeKey: true);
    }
}
