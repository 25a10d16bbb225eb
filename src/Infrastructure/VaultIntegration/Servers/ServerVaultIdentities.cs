using Cavra.Actors.Credentials.Vault;

namespace Cavra.Actors.VaultIntegration.Servers;

/// <summary>The Vault identities of a server. A feature's own token file takes precedence over the server login.</summary>
public sealed class ServerVaultIdentities : IDisposable
{
    /// <summary>Reads the settings. Nothing is sent to Vault yet.</summary>
    /// <param name="setting">Gets a setting by its name after <c>CAVRA_VAULT__</c>.</param>
    /// <param name="environment">Reads the <c>AWS_*</c> variables. The default is this process's environment.</param>
    /// <exception cref="VaultSettingException">A setting is missing or invalid.</exception>
    public ServerVaultIdentities(Func<string, string?> setting, TimeProvider time, Func<string, string?>? environment = null)
    {
        Login = VaultOptions.ReadServerLogin(setting) switch
        {
            null => null,
            { AuthMethod: VaultAuthMethod.Token } options =>
                new VaultTokenFileIdentity(options, options.SecretFile, options.GetLoginVariable("TOKEN_FILE"), time),
            var options => new VaultLoginIdentity(options, time, environment),
        };
        Revoker = OpenTokenFile("REVOKER_TOKEN_FILE") ?? Login;
        SshSigner = (setting("SSH_ROLE") is { Length: > 0 } ? OpenTokenFile("SSH_TOKEN_FILE") : null) ?? Login;
        Identities = [.. new[] { Login, Revoker, SshSigner }.OfType<IVaultIdentity>().Distinct()];

        VaultTokenFileIdentity? OpenTokenFile(string name) =>
            setting(name) is { Length: > 0 } path && VaultOptions.FromSettings(setting, needsLogin: false) is { } options
                ? new VaultTokenFileIdentity(options, path, $"CAVRA_VAULT__{name}", time)
                : null;
    }

    /// <summary>The server login (<c>CAVRA_VAULT__SERVER__*</c>), or null if none is configured.</summary>
    public IVaultIdentity? Login { get; }

    /// <summary>The identity that revokes the leases of lost workers, or null if none is configured.</summary>
    public IVaultIdentity? Revoker { get; }

    /// <summary>The identity that signs SSH certificates, or null if none is configured.</summary>
    public IVaultIdentity? SshSigner { get; }

    /// <summary>All configured identities, without duplicates.</summary>
    public ImmutableArray<IVaultIdentity> Identities { get; }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var identity in Identities) identity.Dispose();
    }
}
