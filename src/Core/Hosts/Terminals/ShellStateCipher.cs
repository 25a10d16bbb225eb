using System.Buffers.Text;
using System.Security.Cryptography;

namespace Cavra.Actors.Hosts.Terminals;

/// <summary>Encrypts the secrets in shell state with AES-256-GCM. Each value is bound to its variable's name.</summary>
public static class ShellStateCipher
{
    private const int NonceBytes = 12;
    private const int TagBytes = 16;
    private const int HeaderBytes = NonceBytes + TagBytes;

    public static string Encrypt(ReadOnlySpan<byte> key, string name, string value) =>
        Encrypt(key, name, value, RandomNumberGenerator.GetBytes(NonceBytes));

    /// <param name="nonce">At least 12 bytes that no other name or value is encrypted with.</param>
    public static string Encrypt(ReadOnlySpan<byte> key, string name, string value, ReadOnlySpan<byte> nonce)
    {
        var content = new byte[HeaderBytes + Encoding.UTF8.GetByteCount(value)];
        var text = content.AsSpan(HeaderBytes);
        Encoding.UTF8.GetBytes(value, text);
        nonce[..NonceBytes].CopyTo(content);
        using var cipher = new AesGcm(key, TagBytes);
        cipher.Encrypt(content.AsSpan(0, NonceBytes), text, text, content.AsSpan(NonceBytes, TagBytes), Encoding.UTF8.GetBytes(name));
        return Base64Url.EncodeToString(content);
    }

    /// <summary>Returns the value in a pinned array that the caller must clear, or null if the key, name or ciphertext is wrong.</summary>
    public static byte[]? Decrypt(ReadOnlySpan<byte> key, string name, string sealedValue)
    {
        if (key.IsEmpty || !Base64Url.IsValid(sealedValue, out var length) || length < HeaderBytes)
            return null;
        var content = Base64Url.DecodeFromChars(sealedValue);
        var value = GC.AllocateArray<byte>(content.Length - HeaderBytes, pinned: true);
        using var cipher = new AesGcm(key, TagBytes);
        try
        {
            cipher.Decrypt(content.AsSpan(0, NonceBytes), content.AsSpan(HeaderBytes), content.AsSpan(NonceBytes, TagBytes), value,
                Encoding.UTF8.GetBytes(name));
            return value;
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }
}
