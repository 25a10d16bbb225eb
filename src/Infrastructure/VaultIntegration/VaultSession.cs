using System.Security.Cryptography;
using Cavra.Actors.Credentials.Vault;
using VaultSharp.V1;
using VaultSharp.V1.AuthMethods.Token;
using VaultSharp.V1.SecretsEngines.Transit;

namespace Cavra.Actors.VaultIntegration;

/// <summary>
/// A Vault token and the connection to use it on. Vault renews the token of a certificate login only on a connection with the same certificate.
/// Every method throws <see cref="VaultException"/> if Vault refuses the call or is unavailable.
/// </summary>
public sealed class VaultSession(VaultClient client, VaultToken token, TimeProvider time)
{
    /// <summary>The client for calls that bypass VaultSharp, such as reads into locked memory (ADR 22).</summary>
    public VaultClient Client => client;

    public VaultToken Token => token;

    /// <summary>Renews a lease.</summary>
    /// <returns>The seconds that Vault granted, counted from now.</returns>
    public Task<int> RenewLeaseAsync(string leaseId, int seconds, CancellationToken cancellationToken) =>
        CallWithRetryAsync(
            "renewing a lease", async vault => (await vault.System.RenewLeaseAsync(leaseId, seconds)).LeaseDurationSeconds, cancellationToken);

    /// <summary>Renews the token.</summary>
    /// <param name="seconds">The requested lifetime, or null for the token's default.</param>
    /// <returns>The seconds that Vault granted, counted from now.</returns>
    public Task<int> RenewTokenAsync(int? seconds, CancellationToken cancellationToken) =>
        CallWithRetryAsync(
            "renewing the token",
            async vault => (await vault.Auth.Token.RenewSelfAsync(seconds?.ToString(CultureInfo.InvariantCulture))).LeaseDurationSeconds,
            cancellationToken);

    /// <summary>Revokes the token and every lease that was obtained with it.</summary>
    public Task RevokeTokenAsync(CancellationToken cancellationToken) =>
        CallWithRetryAsync(
            "revoking the token",
            async vault =>
            {
                await vault.Auth.Token.RevokeSelfAsync();
                return true;
            },
            cancellationToken);

    /// <summary>Reads the latest version of a transit key, which must be of type <c>ecdsa-p256</c>.</summary>
    public async Task<TransitKeyVersion> ReadTransitKeyAsync(string mount, string name, CancellationToken cancellationToken)
    {
        var operation = $"reading {mount}/keys/{name}";
        return await CallWithRetryAsync(operation, ReadLatestVersionAsync, cancellationToken) ?? throw new VaultException(
            $"{operation}: the key's type must be ecdsa-p256. Create one with: vault write {mount}/keys/NAME type=ecdsa-p256");

        async Task<TransitKeyVersion?> ReadLatestVersionAsync(IVaultClientV1 vault)
        {
            var key = (await vault.Secrets.Transit.ReadEncryptionKeyAsync(name, mount)).Data;
            if (key.Type != TransitKeyType.ecdsa_p256) return null;
            var latest = (JsonElement)key.Keys[key.LatestVersion.ToString(CultureInfo.InvariantCulture)];
            return new(mount, name, key.LatestVersion, latest.GetProperty("public_key").GetString() ?? "");
        }
    }

    /// <summary>Creates a DER-encoded ECDSA signature. Vault receives only the SHA-256 hash of the data.</summary>
    public Task<byte[]> SignWithTransitKeyAsync(TransitKeyVersion key, ReadOnlyMemory<byte> data, CancellationToken cancellationToken)
    {
        var request = new SignRequestOptions
        {
            Base64EncodedInput = Convert.ToBase64String(SHA256.HashData(data.Span)),
            PreHashed = true,
            HashAlgorithm = TransitHashAlgorithm.SHA2_256,
            MarshalingAlgorithm = MarshalingAlgorithm.asn1,
            KeyVersion = key.Version,
        };
        return CallWithRetryAsync(
            $"signing with {key.Mount}/sign/{key.Name}/sha2-256",
            async vault =>
            {
                // The format is vault:vVERSION:BASE64.
                var signature = (await vault.Secrets.Transit.SignDataAsync(key.Name, request, key.Mount)).Data.Signature;
                return Convert.FromBase64String(signature[(signature.LastIndexOf(':') + 1)..]);
            },
            cancellationToken);
    }

    private Task<T> CallWithRetryAsync<T>(string operation, Func<IVaultClientV1, Task<T>> call, CancellationToken cancellationToken) =>
        VaultRetry.RunAsync(
            async () =>
            {
                using var attempt = new VaultSharpCallHandler(client.Handler, operation, cancellationToken);
                return await attempt.InvokeVaultAsync(new TokenAuthMethodInfo(token.Value), call);
            },
            time,
            cancellationToken);
}

/// <summary>One version of a key in Vault's transit engine.</summary>
public sealed record TransitKeyVersion(string Mount, string Name, int Version, string PublicKeyPem);
