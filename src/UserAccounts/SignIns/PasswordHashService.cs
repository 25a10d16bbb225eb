using System.Threading.RateLimiting;
using Cavra.Actors.UserAccounts.Data;
using Microsoft.AspNetCore.Identity;
using Microsoft.Extensions.Options;

namespace Cavra.Actors.UserAccounts.SignIns;

/// <summary>Hashes passwords, and bounds the CPU time that strangers can spend on that.</summary>
public sealed class PasswordHashService(IOptions<PasswordHasherOptions> options) : IDisposable
{
    // OWASP's recommendation for PBKDF2 with HMAC-SHA512.
    private const int IterationCount = 220_000;
    private const int MaxQueuedChecks = 32;

    // The hasher ignores its user argument.
    private readonly PasswordHasher<string> _hasher = new(options);
    private readonly ConcurrencyLimiter _turns = new(new() { PermitLimit = 1, QueueLimit = MaxQueuedChecks });

    public void Dispose() => _turns.Dispose();

    internal static void Configure(PasswordHasherOptions options) => options.IterationCount = IterationCount;

    internal ValueTask<RateLimitLease> WaitForTurnAsync(CancellationToken cancellationToken) => _turns.AcquireAsync(1, cancellationToken);

    internal string ComputeHash(string password) => _hasher.HashPassword("", password);

    /// <summary>Takes the same time whether or not the account exists and has a password.</summary>
    internal bool IsPasswordOf(UserAccount? user, string password)
    {
        if (user?.PasswordHash is { } hash) return _hasher.VerifyHashedPassword("", hash, password) != PasswordVerificationResult.Failed;
        _ = ComputeHash(password);
        return false;
    }
}
