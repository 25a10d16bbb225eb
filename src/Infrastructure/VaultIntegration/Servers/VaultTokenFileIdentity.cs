using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.VaultIntegration.Logins;

namespace Cavra.Actors.VaultIntegration.Servers;

/// <summary>
/// A Vault identity whose token is kept in a file by the operator or Vault Agent. The server renews the token but cannot replace it.
/// </summary>
/// <param name="setting">The variable that names the file, for error messages.</param>
internal sealed class VaultTokenFileIdentity(VaultOptions options, string path, string setting, TimeProvider time) : IVaultIdentity
{
    private static readonly TimeSpan MaxRenewalInterval = TimeSpan.FromHours(1);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ExpiryWarningPeriod = TimeSpan.FromDays(7);

    private readonly VaultClient _client = new(options, time);
    private string? _token;
    private int _grantedSeconds;
    private DateTimeOffset _renewAt;
    private string? _problem;

    public async Task<T> CallWithTokenAsync<T>(Func<VaultSession, Task<T>> call, CancellationToken cancellationToken) =>
        await call(await OpenSessionAsync(cancellationToken));

    public async Task<string?> RenewTokenIfDueAsync(CancellationToken cancellationToken)
    {
        try
        {
            var session = await OpenSessionAsync(cancellationToken);
            if (session.Token.Value != _token) (_token, _grantedSeconds, _renewAt) = (session.Token.Value, 0, DateTimeOffset.MinValue);
            if (time.GetUtcNow() >= _renewAt) _problem = await RenewTokenAsync(session, cancellationToken);
            return _problem;
        }
        catch (VaultException error)
        {
            return error.Message;
        }
    }

    public Task LogOutAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => _client.Dispose();

    private async Task<VaultSession> OpenSessionAsync(CancellationToken cancellationToken) =>
        new(_client, new VaultToken(await VaultSecretFileReader.ReadTokenAsync(path, setting, cancellationToken), "", 0, ""), time);

    private async Task<string?> RenewTokenAsync(VaultSession session, CancellationToken cancellationToken)
    {
        using var correlation = VaultCorrelation.BeginPurposeScope("token-renewal");
        var now = time.GetUtcNow();
        try
        {
            var previous = _grantedSeconds;
            _grantedSeconds = await session.RenewTokenAsync(null, cancellationToken);
            var lifetime = TimeSpan.FromSeconds(_grantedSeconds);
            _renewAt = now + (lifetime / 2 < MaxRenewalInterval ? lifetime / 2 : MaxRenewalInterval);
            // Vault grants a shorter lifetime than before only when the token approaches its maximum TTL.
            return _grantedSeconds < previous && lifetime < ExpiryWarningPeriod
                ? $"the token in {setting} reaches its maximum TTL in {_grantedSeconds} s: replace it with a periodic token, or configure a login"
                : null;
        }
        catch (VaultException error)
        {
            // HTTP 400 means that the token is not renewable, such as a root or batch token.
            _renewAt = error.Status == 400 ? DateTimeOffset.MaxValue : now + RetryInterval;
            return $"the token in {setting} could not be renewed and must be replaced if it expires: {error.Message}";
        }
    }
}
