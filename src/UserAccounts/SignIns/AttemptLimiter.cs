using System.Net.Sockets;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Operations;
using Cavra.Actors.UserAccounts.Data;
using Cavra.Actors.UserAccounts.Pages;
using Microsoft.AspNetCore.Http;
using Microsoft.EntityFrameworkCore;

namespace Cavra.Actors.UserAccounts.SignIns;

/// <summary>Counts attempts in the database, so that limits hold across servers and restarts.</summary>
public sealed class AttemptLimiter(UserAccountContext database, WallClock clock)
{
    // Longer than any form or one-time code is valid.
    private static readonly TimeSpan UsedValueLifetime = TimeSpan.FromMinutes(30);

    /// <summary>Identifies the client's IPv4 address or IPv6 /64 network.</summary>
    internal static string GetNetworkKey(HttpContext context)
    {
        var address = context.GetClientAddress();
        return address?.AddressFamily == AddressFamily.InterNetworkV6 ? Convert.ToHexString(address.GetAddressBytes(), 0, 8) : $"{address}";
    }

    /// <summary>Counts an attempt before it is made, so that parallel requests cannot exceed the limit.</summary>
    internal async Task<bool> TryAcquireAsync(AttemptLimit limit, CancellationToken cancellationToken)
    {
        var now = clock.Time.GetUtcNow();
        // A wrong clock can leave a window that ends far in the future. It counts as ended.
        var latest = now + limit.Window + ClockCorrection.MaxSmall;
        var changedRows = await database.Database.ExecuteSqlAsync(
            $"""
            INSERT INTO user_attempts AS a (key_hash, count, expires_at) VALUES ({RandomToken.ComputeHash(limit.Key)}, 1, {now + limit.Window})
            ON CONFLICT (key_hash) DO UPDATE
            SET count = CASE WHEN a.expires_at > {now} AND a.expires_at < {latest} THEN a.count + 1 ELSE 1 END,
                expires_at = CASE WHEN a.expires_at > {now} AND a.expires_at < {latest} THEN a.expires_at ELSE excluded.expires_at END
            WHERE a.count < {limit.MaxAttempts} OR a.expires_at <= {now} OR a.expires_at >= {latest}
            """,
            cancellationToken);
        return changedRows == 1;
    }

    /// <summary>Stops counting an attempt that succeeded.</summary>
    internal Task ReleaseAsync(AttemptLimit limit, CancellationToken cancellationToken) => database.Database.ExecuteSqlAsync(
        $"UPDATE user_attempts SET count = count - 1 WHERE key_hash = {RandomToken.ComputeHash(limit.Key)} AND count > 0", cancellationToken);

    /// <summary>Returns true only for the first use of a short-lived value.</summary>
    internal Task<bool> TryUseOnceAsync(string value, CancellationToken cancellationToken) =>
        TryAcquireAsync(new AttemptLimit($"used {value}", 1, UsedValueLifetime), cancellationToken);
}

internal sealed record AttemptLimit(string Key, int MaxAttempts, TimeSpan Window);
