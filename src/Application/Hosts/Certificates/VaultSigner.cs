using Cavra.Actors.Credentials.Ssh;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.VaultIntegration.Servers;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Application.Hosts.Certificates;

/// <summary>Uses Vault's SSH secrets engine as the CA (<c>CAVRA_VAULT__SSH_ROLE</c>).</summary>
public sealed class VaultSigner : ILoginSigner
{
    private const string TenantMark = "{tenant}";
    private readonly IVaultIdentity _identity;
    private readonly string _role;

    private VaultSigner(IVaultIdentity identity, string role) => (_identity, _role) = (identity, role);

    /// <summary>Creates the signer from configuration. Returns null if the built-in CA is used instead.</summary>
    /// <exception cref="VaultSettingException">A setting is missing or invalid.</exception>
    public static VaultSigner? Read(IConfiguration configuration, ServerVault vault)
    {
        if (configuration["VAULT:SSH_ROLE"] is not { Length: > 0 } role) return null;
        if (role.Trim('/').LastIndexOf('/') < 1) throw new VaultSettingException("SSH_ROLE", "must be MOUNT/ROLE, such as ssh/cavra");
        if (string.IsNullOrWhiteSpace(configuration["VAULT:ADDRESS"])) throw new VaultSettingException("ADDRESS", "is required when SSH_ROLE is set");
        var identity = vault.SshSigner
            ?? throw new VaultSettingException("SSH_TOKEN_FILE",
                "is required when SSH_ROLE is set and there is no server login (CAVRA_VAULT__SERVER__AUTH)");
        return new VaultSigner(identity, role.Trim('/'));
    }

    /// <inheritdoc/>
    public async Task<ImmutableArray<string>> PublicKeys(TenantId tenant, CancellationToken cancellationToken)
    {
        var mount = PlaceOf(tenant).Mount;
        return [await _identity.RunAsync(vault => vault.Client.SshKey(vault.Token, mount, cancellationToken), cancellationToken)];
    }

    /// <inheritdoc/>
    public async Task<ImmutableArray<SignedCertificate>> Sign(TenantId tenant, SshCertificate certificate, string publicKey)
    {
        var (mount, role) = PlaceOf(tenant);
        var lifetime = LoginCertifier.LifetimeOf(certificate);
        var (line, requestId) = await _identity.RunAsync(
            vault => vault.Client.SignLogin(vault.Token, mount, role, certificate, publicKey, lifetime, CancellationToken.None),
            CancellationToken.None);
        var signed = SshSigned.Read(line)!;
        return [new(line, signed.Serial, InventoryHost.FingerprintOf(signed.Authority), requestId)];
    }

    private (string Mount, string Role) PlaceOf(TenantId tenant)
    {
        // Tenant names come from tokens. A name with a slash could resolve to another tenant's mount.
        if (_role.Contains(TenantMark, StringComparison.Ordinal) && !tenant.Value.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'))
            throw new VaultException(
                "the tenant name cannot be used in CAVRA_VAULT__SSH_ROLE because it contains characters other than letters, digits, - and _");
        var place = _role.Replace(TenantMark, tenant.Value, StringComparison.Ordinal);
        var at = place.LastIndexOf('/');
        return (place[..at], place[(at + 1)..]);
    }
}
