using System.Numerics;
using System.Security.Cryptography;

namespace Cavra.Actors.Domain.Accounts;

/// <summary>
/// Creates and validates service account tokens. A token consists of <c>cavra_</c>, 43 characters that encode 256 random bits, and 6
/// characters that encode the CRC-32 of the preceding text. The format lets secret scanners find tokens and lets the server reject typos
/// without a database lookup.
/// </summary>
public static class AccountSecret
{
    public const string Prefix = "cavra_";

    private const string Digits = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
    private const int RandomLength = 43;
    private const int ChecksumLength = 6;
    private const int Length = 6 + RandomLength + ChecksumLength;

    public static string Create()
    {
        var random = Prefix + Text(new BigInteger(RandomNumberGenerator.GetBytes(32), isUnsigned: true), RandomLength);
        return random + Text(Crc32(random), ChecksumLength);
    }

    /// <summary>Returns whether the text has a token's prefix and length and a valid checksum.</summary>
    public static bool IsWhole(string text) =>
        text.Length == Length && text.StartsWith(Prefix, StringComparison.Ordinal) && text[Prefix.Length..].All(char.IsAsciiLetterOrDigit)
        && text.AsSpan(Length - ChecksumLength).SequenceEqual(Text(Crc32(text.AsSpan(0, Length - ChecksumLength)), ChecksumLength));

    /// <summary>Returns the lowercase hexadecimal SHA-256 hash that is stored instead of the token.</summary>
    public static string HashOf(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(text)));

    private static string Text(BigInteger number, int length) => string.Create(length, number, static (text, rest) =>
    {
        for (var i = text.Length - 1; i >= 0; i--)
        {
            rest = BigInteger.DivRem(rest, Digits.Length, out var digit);
            text[i] = Digits[(int)digit];
        }
    });

    // The standard CRC-32 used by zip and PNG, so secret scanners in any language can verify it.
    private static uint Crc32(ReadOnlySpan<char> ascii)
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
