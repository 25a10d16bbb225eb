using System.Numerics;
using System.Security.Cryptography;

namespace Cavra.Actors.Domain.Accounts;

/// <summary>
/// The text of an account's token: <c>cavra_</c>, 43 characters that stand for 256 random bits, and 6 that stand for the CRC-32 of all before them.
/// By its form a scanner of source code finds it, and a mistyped one is known without a look into the store.
/// </summary>
public static class AccountSecret
{
    /// <summary>What each begins with.</summary>
    public const string Prefix = "cavra_";

    private const string Digits = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
    private const int RandomLength = 43;
    private const int ChecksumLength = 6;
    private const int Length = 6 + RandomLength + ChecksumLength;

    /// <summary>Makes one.</summary>
    public static string Create()
    {
        var random = Prefix + Text(new BigInteger(RandomNumberGenerator.GetBytes(32), isUnsigned: true), RandomLength);
        return random + Text(Crc32(random), ChecksumLength);
    }

    /// <summary>Whether a text is whole.</summary>
    public static bool IsWhole(string text) =>
        text.Length == Length && text.StartsWith(Prefix, StringComparison.Ordinal) && text[Prefix.Length..].All(char.IsAsciiLetterOrDigit)
        && text.AsSpan(Length - ChecksumLength).SequenceEqual(Text(Crc32(text.AsSpan(0, Length - ChecksumLength)), ChecksumLength));

    /// <summary>What is stored in its place: SHA-256, in lower-case hexadecimal.</summary>
    public static string HashOf(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(text)));

    private static string Text(BigInteger number, int length) => string.Create(length, number, static (text, rest) =>
    {
        for (var i = text.Length - 1; i >= 0; i--)
        {
            rest = BigInteger.DivRem(rest, Digits.Length, out var digit);
            text[i] = Digits[(int)digit];
        }
    });

    // The CRC of zip and PNG, which every scanner's language has.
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
