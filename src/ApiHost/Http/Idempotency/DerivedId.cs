using System.Security.Cryptography;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Http.Idempotency;

/// <summary>
/// Ids of things that a request makes in a transaction of their own, apart from its mark. Made from the request's key, so that a repeat after a crash
/// between the two names the same thing and makes no second one; random without a key.
/// </summary>
internal static class DerivedId
{
    /// <summary>How long a key stands for its request.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(24);

    private const int Bytes = 8;

    /// <summary>The id.</summary>
    /// <param name="use">0 for the key's first use; a key may be used anew when it is older than <see cref="Lifetime"/>.</param>
    public static string For(string prefix, TenantId tenant, IdempotencyMark? mark, int use = 0) =>
        prefix + Convert.ToHexStringLower(mark is null ? RandomNumberGenerator.GetBytes(Bytes) : Hash(tenant, mark, use).AsSpan(0, Bytes));

    private static byte[] Hash(TenantId tenant, IdempotencyMark mark, int use)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var part in new[] { "cavra.derived-id.v1", tenant.Value, mark.Key, mark.Route, mark.BodyDigest, $"{use}" })
        {
            hash.AppendData(Encoding.UTF8.GetBytes(part));
            // No part holds one: no two requests give the same bytes.
            hash.AppendData([0]);
        }

        return hash.GetHashAndReset();
    }
}
