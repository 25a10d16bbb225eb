using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Credentials.Ssh;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Application.Hosts.Certificates;

/// <summary>
/// The SSH CAs by whose certificates steps log in to hosts, one for each tenant: with one for all, an admin of one tenant could enter another's
/// hosts. Their keys lie sealed in the database. While a CA is being changed there are two, and both sign.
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

    /// <summary>Makes the first CA, unless there is one.</summary>
    /// <exception cref="SealedValueException">This host lacks the key that seals.</exception>
    public async Task<bool> Create(TenantId tenant) =>
        await Rows(tenant, CancellationToken.None) is [] && await Add(tenant, 1);

    /// <summary>Adds a CA beside the one that there is. False when there are two already.</summary>
    /// <exception cref="SealedValueException">This host lacks the key that seals.</exception>
    public async Task<bool> Rotate(TenantId tenant) =>
        await Rows(tenant, CancellationToken.None) is [var only] && await Add(tenant, only.Name.Version + 1);

    /// <summary>Removes the older of two CAs. False when there are not two.</summary>
    public async Task<bool> Retire(TenantId tenant)
    {
        if (await Rows(tenant, CancellationToken.None) is not [_, var former]) return false;
        await values.Remove(former.Name);
        return true;
    }

    /// <summary>Asks each of the tenant's CAs, the newest first.</summary>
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
