using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.VaultIntegration.Aws;
using VaultSharp.V1.AuthMethods;
using VaultSharp.V1.AuthMethods.AppRole;
using VaultSharp.V1.AuthMethods.AWS;
using VaultSharp.V1.AuthMethods.Cert;
using VaultSharp.V1.AuthMethods.JWT;
using VaultSharp.V1.AuthMethods.Kubernetes;

namespace Cavra.Actors.VaultIntegration.Logins;

/// <summary>Logs in to Vault with the configured auth method. Logins are not retried, because each one creates a token.</summary>
public sealed class VaultAuthenticator : IDisposable
{
    // By default, Vault locks an AppRole for 15 minutes after five failed logins. That would also block the replacement secret ID.
    private static readonly TimeSpan RefusedSecretRetryInterval = TimeSpan.FromMinutes(4);

    private readonly VaultOptions _options;
    private readonly TimeProvider _time;
    private readonly VaultClient _client;
    private readonly VaultCertificateConnectionCache _certificate;
    private readonly AwsCredentialChain? _aws;
    private RejectedAppRoleLogin? _rejectedLogin;

    /// <summary>Creates an authenticator. It connects on the first login.</summary>
    /// <param name="environment">Reads the <c>AWS_*</c> variables. The default is this process's environment.</param>
    /// <exception cref="VaultSettingException">The CA file cannot be read.</exception>
    public VaultAuthenticator(VaultOptions options, TimeProvider time, Func<string, string?>? environment = null)
    {
        (_options, _time, _client, _certificate) = (options, time, new VaultClient(options, time),
            new VaultCertificateConnectionCache(options, time));
        _aws = options.Aws is { } aws ? new AwsCredentialChain(aws, options.Timeout, environment ?? Environment.GetEnvironmentVariable, time) : null;
    }

    /// <summary>The name of the Vault cluster in metrics and in the lease ledger.</summary>
    public string Cluster => _options.Cluster;

    /// <summary>Logs in with the current secret.</summary>
    /// <exception cref="VaultException">The secret is unavailable, or Vault rejected the login or is unavailable.</exception>
    /// <exception cref="Credentials.Memory.SecretMemoryException">Memory cannot be locked.</exception>
    public async Task<VaultSession> LogInAsync(CancellationToken cancellationToken) => _options.AuthMethod switch
    {
        VaultAuthMethod.Certificate => await LogInWithCertificateAsync(cancellationToken),
        VaultAuthMethod.Aws => await LogInWithAwsAsync(cancellationToken),
        VaultAuthMethod.AppRole when _options.IsServer => await LogInWithAppRoleAsync(cancellationToken),
        VaultAuthMethod.Jwt or VaultAuthMethod.Kubernetes when _options.IsServer => await LogInWithJwtAsync(cancellationToken),
        // Workers run steps, so they use Cavra's own client, which keeps the long-lived secret in locked memory. VaultSharp also cannot
        // post a prepared login body.
        _ => new VaultSession(_client, await _client.LoginAsync(cancellationToken), _time),
    };

    /// <inheritdoc/>
    public void Dispose()
    {
        _client.Dispose();
        _certificate.Dispose();
    }

    private async Task<VaultSession> LogInWithCertificateAsync(CancellationToken cancellationToken)
    {
        var (client, certificate, _) = await _certificate.GetConnectionAsync(cancellationToken);
        return await SendLoginAsync(client, new CertAuthMethodInfo(_options.AuthMount, certificate, _options.Role), cancellationToken);
    }

    private async Task<VaultSession> LogInWithAwsAsync(CancellationToken cancellationToken)
    {
        var request = CallerIdentityRequest.CreateSigned(_options.Aws!, await _aws!.GetCredentialsAsync(cancellationToken), _time.GetUtcNow());
        var method = new IAMAWSAuthMethodInfo(
            mountPoint: _options.AuthMount,
            requestHeaders: ToBase64(request.HeadersJson),
            requestUrl: ToBase64(request.Url),
            requestBody: ToBase64(CallerIdentityRequest.Body),
            roleName: _options.Role);
        return await SendLoginAsync(_client, method, cancellationToken);

        static string ToBase64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
    }

    private async Task<VaultSession> LogInWithAppRoleAsync(CancellationToken cancellationToken)
    {
        var secretId = await VaultSecretFileReader.ReadSecretAsync(
            _options.SecretFile, _options.GetLoginVariable("SECRET_ID_FILE"), cancellationToken);
        if (_rejectedLogin is { } last && last.SecretId == secretId && _time.GetUtcNow() < last.RetryAt)
            throw new VaultException(last.Error.Message, last.Error.Status);
        try
        {
            return await SendLoginAsync(_client, new AppRoleAuthMethodInfo(_options.AuthMount, _options.Role, secretId), cancellationToken);
        }
        catch (VaultException error) when (error.Status is 400 or 403)
        {
            _rejectedLogin = new(secretId, error, _time.GetUtcNow() + RefusedSecretRetryInterval);
            throw;
        }
    }

    private async Task<VaultSession> LogInWithJwtAsync(CancellationToken cancellationToken)
    {
        var jwt = await VaultSecretFileReader.ReadSecretAsync(_options.SecretFile, _options.GetLoginVariable("JWT_FILE"), cancellationToken);
        AbstractAuthMethodInfo method = _options.AuthMethod == VaultAuthMethod.Kubernetes
            ? new KubernetesAuthMethodInfo(_options.AuthMount, _options.Role, jwt)
            : new JWTAuthMethodInfo(_options.AuthMount, _options.Role, jwt);
        return await SendLoginAsync(_client, method, cancellationToken);
    }

    private async Task<VaultSession> SendLoginAsync(VaultClient client, AbstractAuthMethodInfo method, CancellationToken cancellationToken)
    {
        using var call = new VaultSharpCallHandler(client.Handler, "the login", cancellationToken);
        var login = await call.InvokeVaultAsync(method, async vault =>
        {
            await vault.Auth.PerformImmediateLogin();
            return method.ReturnedLoginAuthInfo;
        });
        var token = new VaultToken(login.ClientToken, login.ClientTokenAccessor ?? "", login.LeaseDurationSeconds, call.RequestId);
        return token.Accessor.Length > 0 || _options.IsServer
            ? new VaultSession(client, token, _time)
            : throw new VaultException("Vault issued a batch token, which cannot be revoked after the step: set token_type=service on the role");
    }

    private sealed record RejectedAppRoleLogin(string SecretId, VaultException Error, DateTimeOffset RetryAt);
}
