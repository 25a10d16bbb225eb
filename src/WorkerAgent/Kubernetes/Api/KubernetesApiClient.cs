using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Installation.Keys;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Api;

/// <summary>Sends one step's requests to an API server, with the cluster's credential and an audit ID.</summary>
internal sealed class KubernetesApiClient : IDisposable
{
    /// <summary>The limit for a response that is read into memory. Responses that the proxy streams have no limit.</summary>
    internal const int MaxBufferedResponseBytes = 32 * 1024 * 1024;

    // Helm lists all revisions of all releases in one request.
    private const int MaxBufferedListBytes = 128 * 1024 * 1024;
    private const int KeepAliveSeconds = 30;
    private const int MaxClientNameLength = 256;
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);

    // Longer than the API server's default request timeout of 60 seconds, so that its own error arrives first.
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(90);
    private readonly KubernetesConnection _connection;
    private readonly HttpMessageInvoker _http;

    /// <exception cref="System.Security.Cryptography.CryptographicException">A certificate or key is not valid PEM.</exception>
    internal KubernetesApiClient(KubernetesConnection connection)
    {
        _connection = connection;
        _http = new HttpMessageInvoker(new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,
            ConnectTimeout = ConnectTimeout,
            ConnectCallback = connection.Address is { } address ? (context, token) =>
                ConnectAsync(new(address, context.DnsEndPoint.Port), token) : null,
            SslOptions = CreateTlsOptions(connection),
        });
    }

    /// <summary>The headers that are added to every request, such as those for impersonation.</summary>
    internal ImmutableArray<KeyValuePair<string, string>> IdentityHeaders { get; init; } = [];

    internal string UserAgentSuffix { get; init; } = "cavra";

    internal KubernetesAuditTrail? AuditTrail { get; init; }

    public void Dispose() => _http.Dispose();

    /// <summary>Reads an object or a list as JSON. Error statuses are returned, not thrown.</summary>
    /// <exception cref="KubernetesConnectionException">The API server sent no usable response.</exception>
    internal Task<KubernetesResponse> GetAsync(string pathAndQuery, CancellationToken cancellationToken) =>
        SendAsync(KubernetesRequest.Create(HttpMethod.Get, pathAndQuery), cancellationToken);

    /// <summary>Sends a request and reads the whole JSON response. Error statuses are returned, not thrown.</summary>
    /// <exception cref="KubernetesConnectionException">The API server sent no usable response.</exception>
    internal async Task<KubernetesResponse> SendAsync(KubernetesRequest request, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(ResponseTimeout);
        try
        {
            var (message, auditId) = await SendCoreAsync(request, [new("Accept", request.Accept)], deadline.Token);
            using var _ = message;
            var limit = request.Info.Verb == "list" ? MaxBufferedListBytes : MaxBufferedResponseBytes;
            await message.Content.LoadIntoBufferAsync(limit, deadline.Token);
            var response = new KubernetesResponse((int)message.StatusCode, await message.Content.ReadAsByteArrayAsync(deadline.Token))
            {
                ContentType = message.Content.Headers.ContentType?.ToString() ?? "application/json",
                Headers = [.. message.Headers.NonValidated.Where(header => header.Key is "Warning" or "Retry-After" or "Audit-Id")
                    .SelectMany(header => header.Value.Select(value => KeyValuePair.Create(header.Key, value)))],
            };
            if (IsAudited(request.Info))
            {
                var created = request.Info is { Verb: "create", Name: "" } && response.IsSuccess ? response.ParseObject() : null;
                await AuditTrail!.RecordResponseAsync(auditId, response.StatusCode, created?["metadata"]?["name"]?.ToString());
            }

            return request.Info.IsSecret ? SecretErrorShortener.Shorten(response) : response;
        }
        catch (Exception error) when (IsTransportError(error, cancellationToken))
        {
            throw CreateConnectionException(error);
        }
    }

    /// <summary>Sends a request and returns as soon as the response headers arrive. The caller must dispose the response.</summary>
    /// <exception cref="KubernetesConnectionException">The API server sent no usable response.</exception>
    internal async Task<HttpResponseMessage> OpenStreamAsync(
        KubernetesRequest request, IEnumerable<KeyValuePair<string, string>> headers, CancellationToken cancellationToken)
    {
        try
        {
            var (message, auditId) = await SendCoreAsync(request, headers, cancellationToken);
            if (IsAudited(request.Info))
                await AuditTrail!.RecordResponseAsync(auditId, (int)message.StatusCode, null);
            return message;
        }
        catch (Exception error) when (IsTransportError(error, cancellationToken))
        {
            throw CreateConnectionException(error);
        }
    }

    /// <summary>Shortens the client's part, because the audit log keeps only 1,024 characters and the suffix names the run.</summary>
    internal string FormatUserAgent(string clientName) => $"{clientName[..Math.Min(clientName.Length, MaxClientNameLength)]} {UserAgentSuffix}";

    private static bool IsTransportError(Exception error, CancellationToken cancellationToken) =>
        error is HttpRequestException or IOException or OperationCanceledException && !cancellationToken.IsCancellationRequested;

    private static async ValueTask<Stream> ConnectAsync(IPEndPoint endpoint, CancellationToken cancellationToken)
    {
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            // Load balancers drop connections that look idle, such as a quiet watch.
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
            await socket.ConnectAsync(endpoint, cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static SslClientAuthenticationOptions CreateTlsOptions(KubernetesConnection connection)
    {
        var options = connection.CaPem is { } pem
            ? CertificateChainValidator.CreateExclusiveOptions(CertificateChainValidator.ParsePem(pem), canDownloadIssuers: false)
            : new();
        if (connection.ClientCertificatePem is { } certificates)
        {
            var chain = new X509Certificate2Collection();
            chain.ImportFromPem(certificates);
            options.ClientCertificateContext = SslStreamCertificateContext.Create(
                X509Certificate2.CreateFromPem(certificates, connection.ClientKeyPem), chain, offline: true);
        }

        return options;
    }

    private bool IsAudited(KubernetesRequestInfo request) => AuditTrail is not null && request.IsMutating && !request.IsDryRun;

    private async Task<(HttpResponseMessage Response, string AuditId)> SendCoreAsync(
        KubernetesRequest request, IEnumerable<KeyValuePair<string, string>> headers, CancellationToken cancellationToken)
    {
        var address =
            new Uri(_connection + request.Info.PathAndQuery, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        var message = new HttpRequestMessage(request.Info.Method, address);
        // Always send content with a mutating request: HttpClient may silently resend a request that has none.
        if (!request.Body.IsEmpty || request.Info is { IsMutating: true, IsConnect: false })
        {
            message.Content = new ReadOnlyMemoryContent(request.Body);
            if (request.ContentType is { } contentType)
                message.Content.Headers.TryAddWithoutValidation("Content-Type", contentType);
        }

        var auditId = Guid.NewGuid().ToString();
        foreach (var (name, value) in headers.Concat(IdentityHeaders))
            message.Headers.TryAddWithoutValidation(name, value);
        message.Headers.TryAddWithoutValidation("User-Agent", FormatUserAgent(request.UserAgent ?? "cavra/1"));
        message.Headers.TryAddWithoutValidation("Audit-ID", auditId);
        // HttpClient verifies the server's certificate against the Host header.
        if (_connection.TlsServerName is { } serverName)
            message.Headers.Host = serverName;
        if (_connection.GetToken is { } getToken)
            message.Headers.Authorization = new AuthenticationHeaderValue("Bearer", getToken());
        if (IsAudited(request.Info))
            await AuditTrail!.RecordRequestAsync(auditId, request.Info);
        try
        {
            return (await _http.SendAsync(message, cancellationToken), auditId);
        }
        catch (Exception error) when (IsTransportError(error, cancellationToken) && CreateConnectionException(error) is { MayHaveBeenApplied: false })
        {
            AuditTrail?.RecordNotSent(auditId);
            throw;
        }
    }

    private KubernetesConnectionException CreateConnectionException(Exception error)
    {
        var cause = error.GetBaseException().Message.TrimEnd('.');
        var (text, mayHaveBeenApplied) = error switch
        {
            HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError } =>
                ($"the TLS handshake with the API server {_connection} failed: {cause}. Check the cluster's CA certificate and server name", false),
            HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError } =>
                ($"the worker cannot connect to the API server {_connection}: {cause}", false),
            OperationCanceledException { InnerException: TimeoutException } =>
                ($"the worker cannot connect to the API server {_connection}: no response within {ConnectTimeout.TotalSeconds:0} seconds", false),
            OperationCanceledException => ($"the API server {_connection} did not respond within {ResponseTimeout.TotalSeconds:0} seconds", true),
            HttpRequestException { HttpRequestError: HttpRequestError.ConfigurationLimitExceeded } =>
                ($"the response from the API server {_connection} is too large: {cause}", true),
            _ => ($"the connection to the API server {_connection} was lost: {cause}", true),
        };
        return new KubernetesConnectionException(text, mayHaveBeenApplied, error);
    }
}
