using System.Security.Cryptography;
using Cavra.Actors.Hosts.Terminals;

namespace Cavra.Actors.Runbooks.Inputs.Secrets;

/// <summary>Seals the values of secret inputs with a tenant's key, which workers never receive.</summary>
public sealed class SecretInputCipher(ReadOnlySpan<byte> key)
{
    /// <summary>The start of a value that a schedule, webhook or grant stores.</summary>
    private const string StoredPrefix = "cavra-sealed:";

    private const int KeyBytes = 32;

    /// <summary>Values are padded to a multiple of this length, so that a ciphertext does not tell how long a password is.</summary>
    private const int BlockLength = 32;

    private readonly byte[] _encryptionKey = HMACSHA256.HashData(key, "encryption"u8);
    private readonly byte[] _fingerprintKey = HMACSHA256.HashData(key, "fingerprint"u8);

    /// <summary>Creates a cipher for a plan that is only examined. Nobody can open its values.</summary>
    public static SecretInputCipher CreateTemporary() => new(RandomNumberGenerator.GetBytes(KeyBytes));

    /// <summary>Returns whether an input's JSON text is a stored value.</summary>
    public static bool IsStored(string json) => json.StartsWith('"' + StoredPrefix, StringComparison.Ordinal);

    /// <summary>Seals a value for a step. The result differs each time, so it cannot be compared with a guess.</summary>
    public string SealForStep(string credentialId, string value) => ShellStateCipher.Encrypt(_encryptionKey, credentialId, Pad(value));

    /// <summary>Returns the value in an array that the caller must clear, followed by NUL bytes. Returns null if the key is wrong.</summary>
    public byte[]? OpenForStep(string credentialId, string sealedValue) => ShellStateCipher.Decrypt(_encryptionKey, credentialId, sealedValue);

    /// <summary>
    /// Seals an input's JSON text for one owner and runbook. Equal values give the same result, so that saving a schedule again keeps its
    /// standing approval.
    /// </summary>
    public string SealForStorage(string owner, string runbookId, string name, string json)
    {
        var purpose = FormatPurpose(owner, runbookId, name);
        return $"\"{StoredPrefix}{ShellStateCipher.Encrypt(_encryptionKey, purpose, Pad(json), ComputeHash(purpose, json))}\"";
    }

    /// <summary>Returns the input's JSON text, or null if it was sealed for something else.</summary>
    public string? OpenStored(string owner, string runbookId, string name, string storedJson)
    {
        var bytes = ShellStateCipher.Decrypt(_encryptionKey, FormatPurpose(owner, runbookId, name), storedJson.Trim('"')[StoredPrefix.Length..]);
        return bytes is null ? null : Encoding.UTF8.GetString(bytes).TrimEnd('\0');
    }

    /// <summary>Identifies a value for a standing approval. Without the key, the result does not help to guess it.</summary>
    public string ComputeFingerprint(string runbookId, string name, string value) =>
        Convert.ToHexStringLower(ComputeHash(FormatPurpose("", runbookId, name), value));

    private static string FormatPurpose(string owner, string runbookId, string name) => $"{owner}\n{runbookId}\n{name}";

    private static string Pad(string value) => value + new string('\0', BlockLength - (Encoding.UTF8.GetByteCount(value) % BlockLength));

    private byte[] ComputeHash(string purpose, string value) => HMACSHA256.HashData(_fingerprintKey, Encoding.UTF8.GetBytes($"{purpose}\0{value}"));
}
