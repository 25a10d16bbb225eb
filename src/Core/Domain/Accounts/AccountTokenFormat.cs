using System.Numerics;
using System.Security.Cryptography;

namespace Cavra.Actors.Domain.Accounts;

/// <summary>
/// Creates and validates service account tokens. A token consists of <c>cavra_</c>, 43 characters that encode 256 random bits, and 6
/// characters that encode the CRC-32 of the preceding text. The format lets secret scanners find tokens and lets the server reject typos
/// without a database lookup.
/// </summary>
public static class AccountTokenFormat
{
    public const string Prefix = "cavra_";

    private const string Base62Digits = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
    private const int RandomLength = 43;
    private const int ChecksumLength = 6;
    private const int TokenLength = 6 + RandomLength + ChecksumLength;

    public static string GenerateToken()
    {
        var body = Prefix + EncodeBase62(new BigInteger(RandomNumberGenerator.GetBytes(32), isUnsigned: true), RandomLength);
        return body + EncodeBase62(ComputeCrc32(body), ChecksumLength);
    }

    /// <summary>Returns whether the text has a token's prefix and length and a valid checksum.</summary>
    public static bool IsWellFormed(string text) =>
        text.Length == TokenLength && text.StartsWith(Prefix, StringComparison.Ordinal) && text[Prefix.Length..].All(char.IsAsciiLetterOrDigit)
        && text.AsSpan(TokenLength - ChecksumLength)
            .SequenceEqual(EncodeBase62(ComputeCrc32(text.AsSpan(0, TokenLength - ChecksumLength)), ChecksumLength));

    /// <summary>Returns the lowercase hexadecimal SHA-256 hash that is stored instead of the token.</summary>
    public static string ComputeHash(string token) => Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(token)));

    private static string EncodeBase62(BigInteger number, int length) => string.Create(length, number, static (text, remaining) =>
    {
        for (var i = text.Length - 1; i >= 0; i--)
        {
            remaining = BigInteger.DivRem(remaining, Base62Digits.Length, out var digit);
            text[i] = Base62Digits[(int)digit];
        }
    });

    // The standard CRC-32 used by zip and PNG, so secret scanners in any language can verify it.
    private static uint ComputeCrc32(ReadOnlySpan<char> ascii)
    {
        var crc = uint.MaxValue;
        foreach (var character in ascii)
        {
            crc ^= character;
            for (var bit = 0; bit < 8; bit++) crc = (crc >> 1) ^ (0xEDB88320 & (0u - (crc & 1)));
        }

        return ~crc;
    }
}
