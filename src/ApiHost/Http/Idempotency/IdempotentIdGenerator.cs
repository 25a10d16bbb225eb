using System.Security.Cryptography;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Http.Idempotency;

/// <summary>
/// Generates IDs for resources that are created in a different transaction from the request's idempotency record. The ID is derived from
/// the idempotency key, so a retry after a crash between the two transactions does not create a duplicate. Without a key, the ID is random.
/// </summary>
internal static class IdempotentIdGenerator
{
    /// <summary>How long an idempotency key stays bound to its request.</summary>
    public static readonly TimeSpan KeyLifetime = TimeSpan.FromHours(24);

    private const int IdByteCount = 8;

    /// <summary>Returns an ID derived from the idempotency key, or a random ID if <paramref name="mark"/> is null.</summary>
    /// <param name="reuseCount">0 for the first use of the key. A key can be reused once it is older than <see cref="KeyLifetime"/>.</param>
    public static string GenerateId(string prefix, TenantId tenant, IdempotencyMark? mark, int reuseCount = 0) =>
        prefix + Convert.ToHexStringLower(mark is null
            ? RandomNumberGenerator.GetBytes(IdByteCount)
            : ComputeRequestHash(tenant, mark, reuseCount).AsSpan(0, IdByteCount));

    private static byte[] ComputeRequestHash(TenantId tenant, IdempotencyMark mark, int reuseCount)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var part in new[] { "cavra.derived-id.v1", tenant.Value, mark.Key, mark.Route, mark.BodyDigest, $"{reuseCount}" })
        {
            hash.AppendData(Encoding.UTF8.GetBytes(part));
            // Separate the parts with a NUL byte, which no part contains, so that different requests never produce the same hash input.
            hash.AppendData([0]);
        }

        return hash.GetHashAndReset();
    }
}
