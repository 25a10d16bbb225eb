using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Vault;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Application.Credentials;

/// <summary>Revokes at Vault for workers that cannot, where the host has a token for it.</summary>
public sealed partial class VaultRevoker : IDisposable
{
    private readonly VaultClient? _vault;
    private readonly string? _tokenFile;
    private readonly ILogger _log;

    /// <summary>Reads the settings.</summary>
    /// <exception cref="VaultSettingException">One is wrong.</exception>
    public VaultRevoker(IConfiguration configuration, TimeProvider time, ILogger<VaultRevoker> log)
    {
        _log = log;
        _tokenFile = configuration["VAULT:REVOKER_TOKEN_FILE"] is { Length: > 0 } file ? file : null;
        if (_tokenFile is not null && VaultOptions.Read(name => configuration["VAULT:" + name],
            needsLogin: false) is { } options) _vault = new VaultClient(options, time);
    }

    /// <summary>Ends a lease and the token that it was taken with.</summary>
    /// <returns>What is known of it then; null when the host may not or Vault did not: only time ends it.</returns>
    public async Task<LeaseState?> Revoke(CredentialLease left, CancellationToken cancellationToken)
    {
        if (_vault is null) return null;
        try
        {
            // Read each time: the token is rotated in place.
            var token = new VaultToken((await File.ReadAllTextAsync(_tokenFile!, Encoding.UTF8, cancellationToken)).Trim(), "", 0, "");
            var isProven = left.Source == CredentialSource.VaultKv
                || (left.VaultLeaseId is { } lease && await RevokeLease(_vault, token, lease, cancellationToken));
            await _vault.RevokeAccessor(token, left.VaultAccessor!, cancellationToken);
            return isProven ? LeaseState.Revoked : LeaseState.RevocationAsked;
        }
        catch (Exception e) when (e is VaultException or IOException or UnauthorizedAccessException)
        {
            LogNotRevoked(e.Message);
            return null;
        }
    }

    // Returns when the lease has ended; the token's end only queues that.
    private static async Task<bool> RevokeLease(VaultClient vault, VaultToken token, string leaseId, CancellationToken cancellationToken)
    {
        try
        {
            await vault.Revoke(token, leaseId, cancellationToken);
            return true;
        }
        catch (VaultException e) when (e.Status == 403)
        {
            return false;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _vault?.Dispose();

    [LoggerMessage(5413, LogLevel.Warning, "a lease that its worker left could not be revoked at Vault: {Problem}")]
    private partial void LogNotRevoked(string problem);
}
