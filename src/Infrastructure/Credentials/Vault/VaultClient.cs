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
    public async Task<VaultToken> Login(CancellationToken cancellationToken)
    {
        using var body = await LoginBody(cancellationToken);
        using var answer = await _connection.Send(HttpMethod.Post, _options.LoginPath, null, body.Written, "the login", repeat: false,
            cancellationToken);
        return answer is { ClientToken: { Length: > 0 } token, Accessor: { Length: > 0 } accessor }
            ? new VaultToken(token, accessor, answer.TokenDuration, answer.RequestId)
            : throw new VaultException(
                "the Vault login did not return a revocable token. Use a role that issues service tokens, not batch tokens"
            );
    }

    /// <summary>Revokes a lease and waits until the revocation completes (<c>sync</c>).</summary>
    /// <exception cref="VaultException">Vault rejected the request or is unavailable.</exception>
    public async Task Revoke(VaultToken token, string leaseId, CancellationToken cancellationToken)
    {
        using var body = Body(json =>
        {
            json.WriteString("lease_id", leaseId);
            json.WriteBoolean("sync", true);
        });
        (await _connection.Send(HttpMethod.Put, "sys/leases/revoke", token, body.Written, "revoking a lease", repeat: true,
            cancellationToken)).Dispose();
    }

    /// <summary>Revokes another token, identified by its accessor, and all its leases.</summary>
    /// <exception cref="VaultException">Vault rejected the request or is unavailable.</exception>
    public async Task RevokeAccessor(VaultToken token, string accessor, CancellationToken cancellationToken)
    {
        using var body = Body(json => json.WriteString("accessor", accessor));
        (await _connection.Send(HttpMethod.Post, "auth/token/revoke-accessor", token, body.Written, "revoking a token by its accessor", repeat: true,
            cancellationToken)).Dispose();
    }

    /// <inheritdoc/>
    public void Dispose() => _connection.Dispose();

    private static SecretWriter Body(Action<Utf8JsonWriter> members)
    {
        var target = new SecretWriter(SecretBuffer.LargestSecret);
        using var json = new Utf8JsonWriter(target);
        json.WriteStartObject();
        members(json);
        json.WriteEndObject();
        json.Flush();
        return target;
    }

    private async Task<SecretWriter> LoginBody(CancellationToken cancellationToken)
    {
        using var secret = await ReadSecretFile(cancellationToken);
        if (_options.Login == VaultLogin.Endpoint)
        {
            var raw = new SecretWriter(Math.Max(secret.Length, 1));
            secret.GetSpan().CopyTo(raw.GetSpan(secret.Length));
            raw.Advance(secret.Length);
            return raw;
        }

        return Body(json =>
        {
            json.WriteString(_options.Login == VaultLogin.AppRole ? "role_id" : "role", _options.Role);
            json.WriteString(_options.Login == VaultLogin.AppRole ? "secret_id" : "jwt", secret.GetSpan());
        });
    }

    private async Task<SecretBuffer> ReadSecretFile(CancellationToken cancellationToken)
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
            var secret = await SecretBuffer.ReadToEnd(file, SecretBuffer.LargestSecret, cancellationToken)
                ?? throw new VaultException($"{_options.SecretFile} is too large to be a secret");
            var length = secret.GetSpan().TrimEnd(" \t\r\n"u8).Length;
            if (length == 0)
            {
                secret.Wipe();
                throw new VaultException($"{_options.SecretFile} is empty");
            }

            secret.Shorten(length);
            return secret;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new VaultException($"{_options.SecretFile} cannot be read (it is required to log in to Vault)");
        }
    }
}
