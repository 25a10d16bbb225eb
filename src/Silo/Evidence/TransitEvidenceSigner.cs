using System.Security.Cryptography;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Queries;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.VaultIntegration;
using Cavra.Actors.VaultIntegration.Servers;

namespace Cavra.Actors.Silo.Evidence;

/// <summary>
/// Signs evidence with Vault's transit engine (<c>CAVRA_VAULT__TRANSIT_KEY</c>). It never falls back to the local key. It reads the latest
/// key version from Vault each time, so a rotation takes effect immediately on every server.
/// </summary>
internal sealed class TransitEvidenceSigner(IVaultIdentity identity, string mount, string name, SiloStorage storage) : IEvidenceSigner
{
    private const string Purpose = "evidence-signing";

    /// <summary>Creates the signer for a key given as <c>MOUNT/KEY</c>.</summary>
    /// <exception cref="VaultSettingException">The key's name is invalid, or the server has no Vault login.</exception>
    public static TransitEvidenceSigner Create(string key, ServerVaultIdentities vault, SiloStorage storage)
    {
        var parts = key.Trim('/').Split('/');
        if (parts.Length < 2 || !parts.All(IsPathSegment))
            throw new VaultSettingException("TRANSIT_KEY", $"must be MOUNT/KEY, such as transit/cavra-evidence, not '{key}'");
        var identity = vault.Login ?? throw new VaultSettingException(
            "TRANSIT_KEY", "requires the server to log in to Vault: set CAVRA_VAULT__ADDRESS and CAVRA_VAULT__SERVER__AUTH (docs/guides/vault.md)");
        return new(identity, string.Join('/', parts[..^1]), parts[^1], storage);
    }

    /// <inheritdoc/>
    public async ValueTask<ISigningKey> GetCurrentKeyAsync(CancellationToken cancellationToken)
    {
        var version = await CallVaultAsync(identity, vault => vault.ReadTransitKeyAsync(mount, name, cancellationToken), cancellationToken);
        try
        {
            return new TransitSigningKey(identity, version, await storage.Secrets.RegisterTransitKeyAsync(version.PublicKeyPem, version.Version));
        }
        catch (Exception error) when (error is StoreUnavailableException or SealedValueException or SecretMemoryException or CryptographicException
            or IOException or UnauthorizedAccessException)
        {
            var reason = error is StoreUnavailableException ? "the database is unavailable" : error.Message;
            throw new EvidenceSigningException($"Evidence cannot be signed: the public key of {mount}/{name} was not stored: {reason}", error);
        }
    }

    /// <inheritdoc/>
    public Task ReloadPublicKeysAsync(CancellationToken cancellationToken) => storage.Secrets.ReloadTransitKeysAsync(cancellationToken);

    private static bool IsPathSegment(string text) =>
        text is not ("" or "." or "..") && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');

    private static async Task<T> CallVaultAsync<T>(IVaultIdentity identity, Func<VaultSession, Task<T>> call, CancellationToken cancellationToken)
    {
        using var correlation = VaultCorrelation.BeginPurposeScope(Purpose);
        try
        {
            return await identity.CallWithTokenAsync(call, cancellationToken);
        }
        catch (VaultException error)
        {
            throw new EvidenceSigningException($"Evidence cannot be signed with CAVRA_VAULT__TRANSIT_KEY: {error.Message}", error);
        }
    }

    private sealed class TransitSigningKey(IVaultIdentity identity, TransitKeyVersion version, EvidencePublicKey publicKey) : ISigningKey
    {
        public EvidencePublicKey PublicKey => publicKey;

        public async ValueTask<byte[]> SignAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken)
        {
            var signature = await CallVaultAsync(
                identity, vault => vault.SignWithTransitKeyAsync(version, data, cancellationToken), cancellationToken);
            // One invalid signature would make the append-only anchor file fail verification permanently.
            return publicKey.VerifySignature(data.Span, signature) ? signature : throw new EvidenceSigningException(
                $"Evidence cannot be signed: the signature does not match version {version.Version} of {version.Mount}/{version.Name}. Try again.");
        }
    }
}
