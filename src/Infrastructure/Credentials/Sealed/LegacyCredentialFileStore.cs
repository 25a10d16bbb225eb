using System.Security.Cryptography;
using Cavra.Actors.Credentials.Memory;

namespace Cavra.Actors.Credentials.Sealed;

/// <summary>
/// Reads credential values stored by earlier releases, which kept each value in a separate file in one server's data directory, encrypted
/// with a separate key. Each value is read once and re-encrypted for all servers.
/// </summary>
/// <param name="folder">The directory that contains the encrypted files.</param>
/// <param name="keyFile">The path of the key that encrypts them.</param>
public sealed class LegacyCredentialFileStore(string folder, string keyFile)
{
    private const int KeyBytes = 32;
    private const int NonceBytes = 12;
    private const int TagBytes = 16;
    private static ReadOnlySpan<byte> Magic => "CVS1"u8;

    /// <summary>Returns the file paths of all stored versions of a credential.</summary>
    public IReadOnlyList<string> FindVersionFiles(string tenant, string id) =>
        Directory.Exists(GetTenantDirectory(tenant)) ? Directory.GetFiles(GetTenantDirectory(tenant), id + "@*") : [];

    /// <summary>Decrypts a value into locked memory, which the caller must wipe. Returns null if the value has no file.</summary>
    /// <exception cref="SealedValueException">The file was modified, or its key is missing or unsafe.</exception>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    public SecretBuffer? DecryptValue(string tenant, string id, string scope, long version)
    {
        var file = Path.Combine(GetTenantDirectory(tenant), FormattableString.Invariant($"{id}@{version}"));
        if (!File.Exists(file)) return null;
        var bytes = File.ReadAllBytes(file).AsSpan();
        var headerLength = Magic.Length + NonceBytes + TagBytes;
        if (bytes.Length < headerLength || !bytes.StartsWith(Magic)) throw CreateDamagedException(id, null);
        var value = SecretBuffer.Create(bytes.Length - headerLength);
        try
        {
            using var cipher = CreateCipher();
            cipher.Decrypt(
                bytes.Slice(Magic.Length, NonceBytes),
                bytes[headerLength..],
                bytes.Slice(Magic.Length + NonceBytes, TagBytes),
                value.GetSpan(),
                SealedValueName.EncodeAssociatedData(version, "cavra.sealed.v1", tenant, id, scope));
            return value;
        }
        catch (CryptographicException e)
        {
            value.Wipe();
            throw CreateDamagedException(id, e);
        }
        catch
        {
            value.Wipe();
            throw;
        }
    }

    // Hash the tenant name, because it may contain any characters.
    private string GetTenantDirectory(string tenant) =>
        Path.Combine(folder, Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(tenant)))[..32]);

    private AesGcm CreateCipher()
    {
        if (!File.Exists(keyFile))
            throw new SealedValueException("sealed_value_missing",
                $"{folder} contains encrypted credentials, but their key file {keyFile} is missing");
        if (SecretFileValidator.FindSecurityProblem(keyFile) is { } problem)
            throw new SealedValueException("installation_key_unsafe", $"the credential encryption key is not stored securely: {problem}");
        using var key = SecretBuffer.Create(KeyBytes);
        using var file = File.OpenHandle(keyFile);
        return RandomAccess.Read(file, key.GetSpan(), 0) == KeyBytes
            ? new AesGcm(key.GetSpan(), TagBytes)
            : throw new SealedValueException("installation_key_unsafe",
                $"the credential encryption key {keyFile} is damaged: it must be {KeyBytes} bytes long");
    }

    private static SealedValueException CreateDamagedException(string id, Exception? cause) =>
        new("sealed_value_damaged",
            $"the encrypted file for credential {id} was modified or belongs to another credential. Set the value again", cause);
}
