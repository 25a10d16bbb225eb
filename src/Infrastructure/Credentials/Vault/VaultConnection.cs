using System.Net.Http.Headers;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Credentials.Memory;

namespace Cavra.Actors.Credentials.Vault;

/// <summary>
/// Sends one call to Vault: bounded in time, to the node that answers, and to no host that the settings do not name. Only calls that change nothing
/// twice are repeated.
/// </summary>
internal sealed class VaultConnection : IDisposable
{
    private const int Tries = 3;
    private const int MostRedirects = 3;
    private const int LargestAnswer = 64 * 1024;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private readonly VaultOptions _options;
    private readonly VaultNodes _nodes;
    private readonly TimeProvider _time;
    private readonly HttpClient _http;

    /// <exception cref="VaultSettingException">The CA's file cannot be read.</exception>
    internal VaultConnection(VaultOptions options, TimeProvider time)
    {
        (_options, _nodes, _time) = (options, new VaultNodes(options.Addresses), time);
        var handler = new SocketsHttpHandler
        {
            ConnectTimeout = options.Timeout,
            // A redirect carries the token: VaultNodes says which ones are followed.
            AllowAutoRedirect = false,
            UseProxy = false,
            PooledConnectionIdleTimeout = TimeSpan.FromSeconds(30),
        };
        if (options.CaFile is { } file)
            handler.SslOptions = new SslClientAuthenticationOptions { CertificateChainPolicy = Trust(file) };
        _http = new HttpClient(handler) { Timeout = options.Timeout };
        _http.DefaultRequestHeaders.TryAddWithoutValidation("X-Vault-Request", "true");
        if (options.Namespace is { } name)
            _http.DefaultRequestHeaders.TryAddWithoutValidation("X-Vault-Namespace", name);
    }

    /// <param name="what">What the call is for, in errors.</param>
    /// <param name="repeat">Whether a second copy of the call does no harm.</param>
    /// <param name="wanted">Paths of the values to keep, e.g. <c>data.data.password</c>.</param>
    /// <exception cref="VaultException">Vault says no or is away.</exception>
    internal async Task<VaultAnswer> Send(
        HttpMethod method, string path, VaultToken? token, ReadOnlyMemory<byte>? body, string what, bool repeat, CancellationToken cancellationToken,
            params string[] wanted)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await Once(method, path, token, body, what, wanted, cancellationToken);
            }
            catch (VaultException error) when (repeat && attempt < Tries && error.IsTransient)
            {
                _nodes.Skip();
                await Task.Delay(Pause * attempt, _time, cancellationToken);
            }
        }
    }

    public void Dispose() => _http.Dispose();

    private static X509ChainPolicy Trust(string file)
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        try
        {
            policy.CustomTrustStore.ImportFromPemFile(file);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or System.Security.Cryptography.CryptographicException)
        {
            throw new VaultSettingException("CA_FILE", $"cannot be read: {error.Message}");
        }

        return policy;
    }

    private async Task<VaultAnswer> Once(
        HttpMethod method, string path, VaultToken? token, ReadOnlyMemory<byte>? body, string what, string[] wanted,
            CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(_options.Timeout);
        try
        {
            using var answer = await Reach(() => Request(method, path, token, body), what, limit.Token);
            if (!answer.IsSuccessStatusCode)
                throw new VaultException(Explain(what, (int)answer.StatusCode), (int)answer.StatusCode);
            await using var stream = await answer.Content.ReadAsStreamAsync(limit.Token);
            using var content = await SecretBuffer.ReadToEnd(stream, LargestAnswer, limit.Token)
                ?? throw new VaultException($"{what}: Vault's answer is larger than {LargestAnswer} bytes");
            return content.Length == 0 ? new VaultAnswer() : VaultAnswer.Read(content.GetSpan(), wanted);
        }
        catch (Exception error) when (error is HttpRequestException or IOException)
        {
            throw new VaultException($"{what}: Vault at {_nodes.Current} cannot be reached");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new VaultException($"{what}: Vault at {_nodes.Current} did not answer within {_options.Timeout.TotalSeconds:0} s");
        }
        catch (JsonException)
        {
            throw new VaultException($"{what}: what answers at {_nodes.Current} does not speak Vault's API");
        }
    }

    /// <summary>
    /// Asks node after node until one takes the call: one that cannot be connected to has not seen it, and a standby that names another has not
    /// carried it out.
    /// </summary>
    private async Task<HttpResponseMessage> Reach(Func<HttpRequestMessage> make, string what, CancellationToken cancellationToken)
    {
        for (int redirects = 0, away = 0; ;)
        {
            using var request = make();
            try
            {
                // Headers first: HttpClient would gather the whole answer in memory of its own.
                var answer = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
                if ((int)answer.StatusCode is not (307 or 308)) return answer;
                using (answer)
                {
                    if (!_nodes.Follow(answer.Headers.Location))
                        throw new VaultException(
                            $"{what}: Vault's standby names {VaultNodes.Shown(answer.Headers.Location)} as the active node, and " +
                            "CAVRA_VAULT__ADDRESS does not: add it there", (int)answer.StatusCode);
                    if (++redirects > MostRedirects) throw new VaultException(
                        $"{what}: Vault's nodes send their callers to one another", (int)answer.StatusCode);
                }
            }
            catch (HttpRequestException error) when (IsUnconnected(error) && ++away < _options.Addresses.Length)
            {
                _nodes.Skip();
            }
        }
    }

    private static bool IsUnconnected(HttpRequestException error) =>
        error.HttpRequestError is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError;

    private HttpRequestMessage Request(HttpMethod method, string path, VaultToken? token, ReadOnlyMemory<byte>? body)
    {
        var request = new HttpRequestMessage(method, new Uri(new Uri(_nodes.Current, "/v1/"), path));
        if (token is not null)
            request.Headers.TryAddWithoutValidation("X-Vault-Token", token.Value);
        if (body is { } bytes)
            request.Content = new ReadOnlyMemoryContent(bytes) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };
        return request;
    }

    private static string Explain(string what, int status) => status switch
    {
        400 when what == "the login" => "Vault refused the login (400): check the role and the secret file",
        403 => $"{what}: Vault refused (403): the role's policy does not allow it, or the secret has expired",
        404 => $"{what}: Vault has nothing there (404)",
        429 => $"{what}: Vault is a standby or limits the rate (429)",
        503 => $"{what}: Vault is sealed or not ready (503)",
        _ => $"{what}: Vault answered {status}",
    };
}
