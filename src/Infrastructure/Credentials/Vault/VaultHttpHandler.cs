using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Installation.Keys;

namespace Cavra.Actors.Credentials.Vault;

/// <summary>
/// The transport for every Vault call, including VaultSharp's. It sends each request to the active node, follows redirects only to
/// configured hosts, trusts the configured CA, enforces the timeout, and adds the namespace and the <see cref="VaultCorrelation"/> ID.
/// Every failure, including an error status, throws <see cref="VaultException"/>. It does not retry; see <see cref="VaultRetry"/>.
/// </summary>
public sealed class VaultHttpHandler : DelegatingHandler
{
    /// <summary>The request option that names the operation in error messages. Defaults to the request's method and path.</summary>
    public static readonly HttpRequestOptionsKey<string> OperationKey = new("Cavra.Vault.Operation");

    /// <summary>
    /// The request option that leaves the response body unread, so that the caller can read it into locked memory. The caller must limit
    /// that read.
    /// </summary>
    internal static readonly HttpRequestOptionsKey<bool> UnbufferedKey = new("Cavra.Vault.IsUnbuffered");

    private const int MaxRedirects = 3;
    private const int MaxBufferedBytes = 1024 * 1024;
    private readonly VaultOptions _options;
    private readonly VaultNodeSelector _nodes;

    /// <summary>Creates a handler that connects on the first request.</summary>
    /// <param name="configureTls">Customizes the TLS options, for example to add a client certificate.</param>
    /// <exception cref="VaultSettingException">The CA file cannot be read.</exception>
    public VaultHttpHandler(VaultOptions options, Action<SslClientAuthenticationOptions>? configureTls = null)
        : base(CreateTransport(options, configureTls)) => (_options, _nodes) = (options, new VaultNodeSelector(options.Addresses));

    /// <summary>Converts a transport failure to an operator-facing exception. Returns null for any other exception.</summary>
    /// <param name="callerToken">The caller's cancellation token, used to distinguish cancellation from a timeout.</param>
    internal VaultException? TranslateFailure(Exception error, string operation, CancellationToken callerToken)
    {
        var node = _nodes.Current;
        var problem = error switch
        {
            HttpRequestException { InnerException: AuthenticationException tls } => DescribeTlsFailure(node, tls),
            HttpRequestException { HttpRequestError: HttpRequestError.ConfigurationLimitExceeded } => "Vault's response is too large",
            HttpRequestException or IOException => $"Vault at {node} cannot be reached",
            OperationCanceledException when !callerToken.IsCancellationRequested =>
                $"Vault at {node} did not respond within {_options.Timeout.TotalSeconds:0} s",
            JsonException => $"the server at {node} did not return a valid Vault API response",
            _ => null,
        };
        return problem is null ? null : new VaultException($"{operation}: {problem}");
    }

    /// <inheritdoc/>
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var operation = request.Options.TryGetValue(OperationKey, out var name) ? name : $"{request.Method} {request.RequestUri!.AbsolutePath}";
        AddHeaders(request);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(_options.Timeout);
        HttpResponseMessage? response = null;
        try
        {
            response = await SendToActiveNodeAsync(request, operation, deadline.Token);
            if (!response.IsSuccessStatusCode) throw await VaultErrorReader.ReadExceptionAsync(request, response, operation, deadline.Token);
            if (!request.Options.TryGetValue(UnbufferedKey, out _)) await response.Content.LoadIntoBufferAsync(MaxBufferedBytes, deadline.Token);
            return response;
        }
        catch (Exception error)
        {
            response?.Dispose();
            var failure = TranslateFailure(error, operation, cancellationToken);
            if ((failure ?? error) is VaultException { IsTransient: true }) _nodes.SkipFailedNode(request.RequestUri!);
            if (failure is null) throw;
            throw failure;
        }
    }

    private static SocketsHttpHandler CreateTransport(VaultOptions options, Action<SslClientAuthenticationOptions>? configureTls)
    {
        var tls = options.CaFile is { } file ? CertificateChainValidator.CreateExclusiveOptions(LoadAuthorities(file)) : new();
        configureTls?.Invoke(tls);
        return new SocketsHttpHandler
        {
            ConnectTimeout = options.Timeout,
            // A redirected request carries the token, so VaultNodeSelector decides which redirects to follow.
            AllowAutoRedirect = false,
            UseProxy = false,
            PooledConnectionIdleTimeout = TimeSpan.FromSeconds(30),
            SslOptions = tls,
        };
    }

    private static X509Certificate2Collection LoadAuthorities(string file)
    {
        var authorities = new X509Certificate2Collection();
        try
        {
            authorities.ImportFromPemFile(file);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new VaultSettingException("CA_FILE", $"cannot be read: {error.Message}");
        }

        return authorities;
    }

    private static bool IsConnectFailure(HttpRequestException error) =>
        error.HttpRequestError is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError;

    private static void SetHeader(HttpRequestMessage request, string name, string value)
    {
        request.Headers.Remove(name);
        request.Headers.TryAddWithoutValidation(name, value);
    }

    private void AddHeaders(HttpRequestMessage request)
    {
        SetHeader(request, "X-Vault-Request", "true");
        SetHeader(request, "User-Agent", "cavra");
        SetHeader(request, VaultCorrelation.HeaderName, VaultCorrelation.Current);
        // The health endpoint exists only in the root namespace.
        if (_options.Namespace is { } name && request.RequestUri!.AbsolutePath != "/v1/sys/health") SetHeader(request, "X-Vault-Namespace", name);
    }

    // Resending is safe even for non-idempotent calls: an unreachable node never received the request, and a redirecting standby did not
    // execute it.
    private async Task<HttpResponseMessage> SendToActiveNodeAsync(HttpRequestMessage request, string operation, CancellationToken cancellationToken)
    {
        var path = request.RequestUri!.PathAndQuery;
        for (int redirects = 0, unreachable = 0; ;)
        {
            request.RequestUri = new Uri(_nodes.Current.GetLeftPart(UriPartial.Authority) + path);
            try
            {
                var response = await base.SendAsync(request, cancellationToken);
                var (status, location) = ((int)response.StatusCode, response.Headers.Location);
                if (status is not (307 or 308)) return response;
                response.Dispose();
                if (!_nodes.TryFollowRedirect(location))
                    throw new VaultException(
                        $"{operation}: the Vault standby redirected to the active node {VaultNodeSelector.FormatAddress(location)}, which is not in "
                            + "CAVRA_VAULT__ADDRESS. Add it to that setting", status);
                if (++redirects > MaxRedirects) throw new VaultException($"{operation}: the Vault nodes redirect to each other in a loop", status);
            }
            catch (HttpRequestException error) when (IsConnectFailure(error) && ++unreachable < _options.Addresses.Length)
            {
                _nodes.SkipFailedNode(request.RequestUri);
            }
        }
    }

    // .NET reports the validation result only as text, such as "... errors in the certificate chain: PartialChain".
    private string DescribeTlsFailure(Uri node, AuthenticationException error)
    {
        if (!error.Message.Contains("remote certificate", StringComparison.OrdinalIgnoreCase))
            return $"the TLS handshake with Vault at {node} failed: {error.GetBaseException().Message}";
        var reason = error.Message[(error.Message.LastIndexOf(':') + 1)..].Trim();
        var fix = reason switch
        {
            _ when reason.Contains("NameMismatch", StringComparison.Ordinal) => "set CAVRA_VAULT__ADDRESS to a host name that the certificate lists",
            "NotTimeValid" => "renew the certificate, or correct this machine's clock",
            _ when _options.CaFile is null => "set CAVRA_VAULT__CA_FILE to the PEM file of the issuing CA",
            _ => $"check that CAVRA_VAULT__CA_FILE ({_options.CaFile}) contains the issuing CA",
        };
        return $"the TLS certificate of Vault at {node} is not trusted ({reason}): {fix}";
    }
}
