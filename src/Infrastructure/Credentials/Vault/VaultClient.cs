using System.Net.Security;
using Cavra.Actors.Credentials.Memory;

namespace Cavra.Actors.Credentials.Vault;

/// <summary>
/// Makes the Vault calls that do not use VaultSharp (ADR 22). Every call has a timeout, and only idempotent calls are retried.
/// </summary>
public sealed partial class VaultClient : IDisposable
{
    private readonly VaultOptions _options;
    private readonly VaultConnection _connection;

    /// <summary>Creates a client without connecting to Vault.</summary>
    /// <exception cref="VaultSettingException">The CA file cannot be read.</exception>
    public VaultClient(VaultOptions options, TimeProvider time, Action<SslClientAuthenticationOptions>? configureTls = null) =>
        (_options, _connection) = (options, new VaultConnection(options, time, configureTls));

    /// <summary>The HTTP handler, which this client owns and shares with VaultSharp.</summary>
    public VaultHttpHandler Handler => _connection.Handler;

    /// <summary>The Vault cluster name used in metrics and the lease ledger.</summary>
    public string Cluster => _options.Cluster;

    /// <summary>Logs in to Vault with the configured auth method.</summary>
    /// <exception cref="VaultException">Vault rejected the login or is unavailable.</exception>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    public async Task<VaultToken> LoginAsync(CancellationToken cancellationToken)
    {
        using var body = await BuildLoginBodyAsync(cancellationToken);
        using var response = await _connection.SendRequestAsync(HttpMethod.Post, _options.LoginPath, null, body.WrittenMemory, "the login",
            isIdempotent: false,
            cancellationToken);
        return response is { ClientToken: { Length: > 0 } token, Accessor: { Length: > 0 } accessor }
            ? new VaultToken(token, accessor, response.TokenDuration, response.RequestId)
            : throw new VaultException(
                "the Vault login did not return a revocable token. Use a role that issues service tokens, not batch tokens"
            );
    }

    /// <summary>Revokes a lease and waits until the revocation completes (<c>sync</c>).</summary>
    /// <exception cref="VaultException">Vault rejected the request or is unavailable.</exception>
    public async Task RevokeLeaseAsync(VaultToken token, string leaseId, CancellationToken cancellationToken)
    {
        using var body = BuildJsonBody(json =>
        {
            json.WriteString("lease_id", leaseId);
            json.WriteBoolean("sync", true);
        });
        (await _connection.SendRequestAsync(HttpMethod.Put, "sys/leases/revoke", token, body.WrittenMemory, "revoking a lease", isIdempotent: true,
            cancellationToken)).Dispose();
    }

    /// <summary>Revokes another token, identified by its accessor, and all its leases.</summary>
    /// <exception cref="VaultException">Vault rejected the request or is unavailable.</exception>
    public async Task RevokeTokenByAccessorAsync(VaultToken token, string accessor, CancellationToken cancellationToken)
    {
        using var body = BuildJsonBody(json => json.WriteString("accessor", accessor));
        (await _connection.SendRequestAsync(HttpMethod.Post, "auth/token/revoke-accessor", token, body.WrittenMemory,
            "revoking a Vault token by its accessor ID", isIdempotent: true,
            cancellationToken)).Dispose();
    }

    /// <inheritdoc/>
    public void Dispose() => _connection.Dispose();

    private static SecretWriter BuildJsonBody(Action<Utf8JsonWriter> writeMembers)
    {
        var target = new SecretWriter(SecretBuffer.MaxSecretBytes);
        using var json = new Utf8JsonWriter(target);
        json.WriteStartObject();
        writeMembers(json);
        json.WriteEndObject();
        json.Flush();
        return target;
    }

    private async Task<SecretWriter> BuildLoginBodyAsync(CancellationToken cancellationToken)
    {
        using var secret = await ReadSecretFileAsync(cancellationToken);
        if (_options.AuthMethod == VaultAuthMethod.Endpoint)
        {
            var raw = new SecretWriter(Math.Max(secret.Length, 1));
            secret.GetSpan().CopyTo(raw.GetSpan(secret.Length));
            raw.Advance(secret.Length);
            return raw;
        }

        return BuildJsonBody(json =>
        {
            json.WriteString(_options.AuthMethod == VaultAuthMethod.AppRole ? "role_id" : "role", _options.Role);
            json.WriteString(_options.AuthMethod == VaultAuthMethod.AppRole ? "secret_id" : "jwt", secret.GetSpan());
        });
    }

    private async Task<SecretBuffer> ReadSecretFileAsync(CancellationToken cancellationToken)
    {
        try
        {
            // Read the file at each login, because secret IDs and tokens are rotated in place.
            await using var file = new FileStream(
                _options.SecretFile,
                new FileStreamOptions
                {
                    Access = FileAccess.Read,
                    BufferSize = 0,
                    Options = FileOptions.Asynchronous,
                }
            );
            var secret = await SecretBuffer.ReadToEndAsync(file, SecretBuffer.MaxSecretBytes, cancellationToken)
                ?? throw new VaultException($"{_options.SecretFile} is too large to be a secret");
            var length = secret.GetSpan().TrimEnd(" \t\r\n"u8).Length;
            if (length == 0)
            {
                secret.Wipe();
                throw new VaultException($"{_options.SecretFile} is empty");
            }

            secret.Truncate(length);
            return secret;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new VaultException($"{_options.SecretFile} cannot be read (it is required to log in to Vault)");
        }
    }
}
