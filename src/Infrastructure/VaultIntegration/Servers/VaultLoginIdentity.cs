using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.VaultIntegration.Logins;

namespace Cavra.Actors.VaultIntegration.Servers;

/// <summary>
/// A Vault identity that a server obtains by logging in. It renews the token at half its lifetime, and logs in again when the token
/// approaches its maximum TTL, expires or is revoked. Concurrent callers share one login.
/// </summary>
internal sealed class VaultLoginIdentity(VaultOptions options, TimeProvider time, Func<string, string?>? environment) : IVaultIdentity
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(30);

    private readonly VaultAuthenticator _authenticator = new(options, time, environment);
    private readonly Lock _lock = new();
    private VaultTokenGrant? _grant;
    private Task<VaultSession>? _refresh;
    private (string Message, DateTimeOffset RetryAt)? _failure;

    public async Task<T> CallWithTokenAsync<T>(Func<VaultSession, Task<T>> call, CancellationToken cancellationToken)
    {
        var session = await GetSessionAsync(cancellationToken);
        try
        {
            return await call(session);
        }
        catch (VaultException error) when (error.Status == 403)
        {
            // Vault returns 403 both for a missing permission and for an invalid token. Only the latter needs a new token.
            if (await IsTokenAcceptedAsync(session, cancellationToken)) throw;
        }

        if (_grant is { } rejected && rejected.Session == session) Interlocked.CompareExchange(ref _grant, null, rejected);
        return await call(await GetSessionAsync(cancellationToken));
    }

    public async Task<string?> RenewTokenIfDueAsync(CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        if (now < _grant?.RefreshAt) return null;
        if (_failure is { } failure && now < failure.RetryAt)
            return failure.Message;
        try
        {
            await RefreshSessionAsync(cancellationToken);
            _failure = null;
        }
        catch (VaultException error)
        {
            _failure = ($"the server's Vault token could not be refreshed: {error.Message}", now + RetryInterval);
        }

        return _failure?.Message;
    }

    public Task LogOutAsync(CancellationToken cancellationToken) =>
        Interlocked.Exchange(ref _grant, null) is { Session.Token.Accessor.Length: > 0 } grant
            ? grant.Session.RevokeTokenAsync(cancellationToken)
            : Task.CompletedTask;

    public void Dispose() => _authenticator.Dispose();

    private static async Task<bool> IsTokenAcceptedAsync(VaultSession session, CancellationToken cancellationToken)
    {
        try
        {
            await session.RenewTokenAsync(null, cancellationToken);
            return true;
        }
        catch (VaultException error)
        {
            return error.Status != 403;
        }
    }

    private Task<VaultSession> GetSessionAsync(CancellationToken cancellationToken) =>
        _grant is { } grant && time.GetUtcNow() < grant.ExpiresAt ? Task.FromResult(grant.Session) : RefreshSessionAsync(cancellationToken);

    private Task<VaultSession> RefreshSessionAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            // One caller's cancellation must not fail the others. The call timeout bounds the shared task.
            if (_refresh is not { IsCompleted: false }) _refresh = Task.Run(RenewOrLogInAsync, CancellationToken.None);
            return _refresh.WaitAsync(cancellationToken);
        }
    }

    private async Task<VaultSession> RenewOrLogInAsync()
    {
        using var correlation = VaultCorrelation.BeginPurposeScope("server-login");
        var now = time.GetUtcNow();
        if (_grant is { } grant && now < grant.ExpiresAt && (now < grant.RefreshAt || await TryRenewTokenAsync(grant.Session, now)))
            return grant.Session;
        try
        {
            // The previous token is left to expire, because calls may still be using it.
            var session = await _authenticator.LogInAsync(CancellationToken.None);
            _grant = VaultTokenGrant.Create(session, now, session.Token.TtlSeconds);
            return session;
        }
        catch (SecretMemoryException error)
        {
            throw new VaultException($"the login: {error.Message}");
        }
    }

    /// <summary>Renews the token. Returns false if a new login is needed.</summary>
    private async Task<bool> TryRenewTokenAsync(VaultSession session, DateTimeOffset now)
    {
        try
        {
            var seconds = await session.RenewTokenAsync(null, CancellationToken.None);
            // A much shorter lifetime means that the token is close to its maximum TTL.
            if (seconds * 2L <= session.Token.TtlSeconds) return false;
            _grant = VaultTokenGrant.Create(session, now, seconds);
            return true;
        }
        catch (VaultException)
        {
            // This includes 500, which Vault returns when an auth method refuses the renewal.
            return false;
        }
    }

    private sealed record VaultTokenGrant(VaultSession Session, DateTimeOffset RefreshAt, DateTimeOffset ExpiresAt)
    {
        /// <summary>Creates a grant that is due for renewal at half the token's lifetime.</summary>
        /// <param name="seconds">The token's lifetime, or 0 if it never expires.</param>
        internal static VaultTokenGrant Create(VaultSession session, DateTimeOffset now, int seconds) => seconds > 0
            ? new(session, now.AddSeconds(seconds / 2.0), now.AddSeconds(seconds))
            : new(session, DateTimeOffset.MaxValue, DateTimeOffset.MaxValue);
    }
}
