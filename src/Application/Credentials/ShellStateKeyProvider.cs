using System.Security.Cryptography;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Application.Credentials;

/// <summary>
/// Derives the keys with which workers encrypt the secrets in shell state. Each scope has its own key, so a worker can decrypt only the
/// state of the runs that were assigned to it.
/// </summary>
internal static class ShellStateKeyProvider
{
    private const int KeyBytes = 32;

    /// <summary>Returns the key for a scope in locked memory, which the caller must wipe.</summary>
    /// <exception cref="SealedValueException">This server does not have the installation's encryption key.</exception>
    public static async Task<SecretBuffer> DeriveKeyAsync(SealedValueService values, TenantId tenant, string scope)
    {
        using var tenantKey = await LoadOrCreateTenantKeyAsync(
            values, new SealedValueName(tenant.Value, SealedValueKinds.ShellStateKey, SealedValueKinds.ShellStateKey, "", 1));
        var key = SecretBuffer.Create(KeyBytes);
        HKDF.Expand(HashAlgorithmName.SHA256, tenantKey.GetSpan(), key.GetSpan(), Encoding.UTF8.GetBytes(scope));
        return key;
    }

    private static async Task<SecretBuffer> LoadOrCreateTenantKeyAsync(SealedValueService values, SealedValueName name)
    {
        try
        {
            return await values.LoadAndDecryptAsync(name, CancellationToken.None);
        }
        catch (SealedValueException e) when (e.Code == "sealed_value_missing")
        {
            using var created = SecretBuffer.Create(KeyBytes);
            RandomNumberGenerator.Fill(created.GetSpan());
            // Another server may store its key first, so use whichever is stored.
            await values.TryAddValueAsync(name, created.Memory);
            return await values.LoadAndDecryptAsync(name, CancellationToken.None);
        }
    }
}
