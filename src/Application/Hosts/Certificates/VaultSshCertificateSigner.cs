using Cavra.Actors.Credentials.Ssh;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.VaultIntegration.Servers;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Application.Hosts.Certificates;

/// <summary>Uses Vault's SSH secrets engine as the CA (<c>CAVRA_VAULT__SSH_ROLE</c>).</summary>
public sealed class VaultSshCertificateSigner : ISshCertificateSigner
{
    private const string TenantPlaceholder = "{tenant}";
    private readonly IVaultIdentity _identity;
    private readonly string _role;

    private VaultSshCertificateSigner(IVaultIdentity identity, string role) => (_identity, _role) = (identity, role);

    /// <summary>Creates the signer from configuration. Returns null if the built-in CA is used instead.</summary>
    /// <exception cref="VaultSettingException">A setting is missing or invalid.</exception>
    public static VaultSshCertificateSigner? FromConfiguration(IConfiguration configuration, ServerVaultIdentities vault)
    {
        if (configuration["VAULT:SSH_ROLE"] is not { Length: > 0 } role)
            return null;
        if (role.Trim('/').LastIndexOf('/') < 1) throw new VaultSettingException("SSH_ROLE", "must be MOUNT/ROLE, such as ssh/cavra");
        if (string.IsNullOrWhiteSpace(configuration["VAULT:ADDRESS"])) throw new VaultSettingException("ADDRESS", "is required when SSH_ROLE is set");
        var identity = vault.SshSigner
            ?? throw new VaultSettingException("SSH_TOKEN_FILE",
                "is required when SSH_ROLE is set and the server has no Vault auth method (CAVRA_VAULT__SERVER__AUTH)");
        return new VaultSshCertificateSigner(identity, role.Trim('/'));
    }

    /// <inheritdoc/>
    public async Task<ImmutableArray<string>> GetPublicKeysAsync(TenantId tenant, CancellationToken cancellationToken)
    {
        var mount = ResolveMountAndRole(tenant).Mount;
        return [await _identity.CallWithTokenAsync(
            vault => vault.Client.GetSshCaPublicKeyAsync(vault.Token, mount, cancellationToken), cancellationToken)];
    }

    /// <inheritdoc/>
    public async Task<ImmutableArray<SignedCertificate>> SignCertificateAsync(TenantId tenant, SshCertificate certificate, string publicKey)
    {
        var (mount, role) = ResolveMountAndRole(tenant);
        var lifetime = LoginCertificateIssuer.GetLifetime(certificate);
        var (line, requestId) = await _identity.CallWithTokenAsync(
            vault => vault.Client.SignSshCertificateAsync(vault.Token, mount, role, certificate, publicKey, lifetime, CancellationToken.None),
            CancellationToken.None);
        var signed = SignedSshCertificate.Parse(line)!;
        return [new(line, signed.Serial, InventoryHost.ComputeKeyFingerprint(signed.AuthorityPublicKey), requestId)];
    }

    private (string Mount, string Role) ResolveMountAndRole(TenantId tenant)
    {
        // Tenant names come from tokens. A name with a slash could resolve to another tenant's mount.
        if (_role.Contains(TenantPlaceholder, StringComparison.Ordinal) && !tenant.Value.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'))
            throw new VaultException(
                "the tenant name cannot be used in CAVRA_VAULT__SSH_ROLE because it contains characters other than letters, digits, - and _");
        var path = _role.Replace(TenantPlaceholder, tenant.Value, StringComparison.Ordinal);
        var separator = path.LastIndexOf('/');
        return (path[..separator], path[(separator + 1)..]);
    }
}
