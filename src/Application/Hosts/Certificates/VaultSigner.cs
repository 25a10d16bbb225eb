using Cavra.Actors.Credentials.Ssh;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Application.Hosts.Certificates;

/// <summary>Vault's SSH engine as the CA (<c>CAVRA_VAULT__SSH_ROLE</c>).</summary>
public sealed class VaultSigner : ILoginSigner, IDisposable
{
    private const string TenantMark = "{tenant}";
    private readonly VaultClient _vault;
    private readonly string _role;
    private readonly string _tokenFile;

    private VaultSigner(VaultClient vault, string role, string tokenFile) => (_vault, _role, _tokenFile) = (vault, role, tokenFile);

    /// <summary>Reads the settings; null when the installation's own CA signs.</summary>
    /// <exception cref="VaultSettingException">One is wrong.</exception>
    public static VaultSigner? Read(IConfiguration configuration, TimeProvider time)
    {
        if (configuration["VAULT:SSH_ROLE"] is not { Length: > 0 } role) return null;
        if (role.Trim('/').LastIndexOf('/') < 1) throw new VaultSettingException("SSH_ROLE", "must be MOUNT/ROLE, such as ssh/cavra");
        if (configuration["VAULT:SSH_TOKEN_FILE"] is not { Length: > 0 } file)
            throw new VaultSettingException("SSH_TOKEN_FILE", "is missing: SSH_ROLE is set");
        var options = VaultOptions.Read(name => configuration["VAULT:" + name], needsLogin: false)
            ?? throw new VaultSettingException("ADDRESS", "is missing: SSH_ROLE is set");
        return new VaultSigner(new VaultClient(options, time), role.Trim('/'), file);
    }

    /// <inheritdoc/>
    public async Task<ImmutableArray<string>> PublicKeys(TenantId tenant, CancellationToken cancellationToken) =>
        [await _vault.SshKey(await Token(cancellationToken), PlaceOf(tenant).Mount, cancellationToken)];

    /// <inheritdoc/>
    public async Task<ImmutableArray<SignedCertificate>> Sign(TenantId tenant, SshCertificate certificate, string publicKey)
    {
        var (mount, role) = PlaceOf(tenant);
        var token = await Token(CancellationToken.None);
        var lifetime = LoginCertifier.LifetimeOf(certificate);
        var (line, requestId) = await _vault.SignLogin(token, mount, role, certificate, publicKey, lifetime, CancellationToken.None);
        var signed = SshSigned.Read(line)!;
        return [new(line, signed.Serial, InventoryHost.FingerprintOf(signed.Authority), requestId)];
    }

    /// <inheritdoc/>
    public void Dispose() => _vault.Dispose();

    private (string Mount, string Role) PlaceOf(TenantId tenant)
    {
        // Names of tenants come from tokens. One with a slash would lead to the mount of another.
        if (_role.Contains(TenantMark, StringComparison.Ordinal) && !tenant.Value.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'))
            throw new VaultException("the tenant's name cannot stand in CAVRA_VAULT__SSH_ROLE: it has more than letters, digits, - and _");
        var place = _role.Replace(TenantMark, tenant.Value, StringComparison.Ordinal);
        var at = place.LastIndexOf('/');
        return (place[..at], place[(at + 1)..]);
    }

    // Read each time: the token is rotated in place.
    private async Task<VaultToken> Token(CancellationToken cancellationToken)
    {
        try
        {
            return new((await File.ReadAllTextAsync(_tokenFile, Encoding.UTF8, cancellationToken)).Trim(), "", 0, "");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new VaultException("the token for Vault's SSH engine cannot be read (CAVRA_VAULT__SSH_TOKEN_FILE)");
        }
    }
}
