using System.Security.Cryptography;
using System.Text.Unicode;
using Cavra.Actors.Databases;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>The content of the upload that <see cref="SqlSecrets"/> names: a random key, and then the values in UTF-8, separated by NUL.</summary>
public static class SqlSecretBundle
{
    public const int KeyBytes = 32;
    public const int MaxSecrets = 8;
    public const int MaxNameLength = 32;
    public const int MaxValueBytes = 4096;
    public const int MaxBytes = KeyBytes + (MaxSecrets * (MaxValueBytes + 1));

    public static bool IsValidName(string name) =>
        name.Length is > 0 and <= MaxNameLength && name.All(c => char.IsAsciiLetterOrDigit(c) || c == '_');

    public static byte[] Pack(byte[] key, IEnumerable<string> values) => [.. key, .. Encoding.UTF8.GetBytes(string.Join('\0', values))];

    public static string ComputeDigest(byte[] bundle) =>
        Convert.ToHexStringLower(HMACSHA256.HashData(bundle.AsSpan(0, KeyBytes), bundle.AsSpan(KeyBytes)));

    /// <summary>Returns the values by name, or null unless they are the ones that were approved.</summary>
    public static Dictionary<string, string>? Unpack(byte[] bundle, SqlSecrets approved)
    {
        if (bundle.Length is <= KeyBytes or > MaxBytes || ComputeDigest(bundle) != approved.Digest || !Utf8.IsValid(bundle.AsSpan(KeyBytes)))
            return null;
        var values = Encoding.UTF8.GetString(bundle.AsSpan(KeyBytes)).Split('\0');
        if (values.Length != approved.Names.Length || values.Contains(""))
            return null;
        return approved.Names.Zip(values).ToDictionary(pair => pair.First, pair => pair.Second, StringComparer.Ordinal);
    }
}
