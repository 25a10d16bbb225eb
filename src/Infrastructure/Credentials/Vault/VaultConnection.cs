using System.Net.Http.Headers;
using System.Net.Security;
using Cavra.Actors.Credentials.Memory;

namespace Cavra.Actors.Credentials.Vault;

/// <summary>Sends requests through <see cref="VaultHttpHandler"/> and reads the responses into locked memory.</summary>
internal sealed class VaultConnection : IDisposable
{
    private const int MaxResponseBytes = 64 * 1024;
    private readonly VaultOptions _options;
    private readonly TimeProvider _time;
    private readonly VaultHttpHandler _handler;

    /// <summary>Creates a connection without contacting Vault.</summary>
    /// <exception cref="VaultSettingException">The CA file cannot be read.</exception>
    internal VaultConnection(VaultOptions options, TimeProvider time, Action<SslClientAuthenticationOptions>? configureTls)
    {
        (_options, _time, _handler) = (options, time, new VaultHttpHandler(options, configureTls));
        Http = new HttpClient(_handler, disposeHandler: false)
        {
            BaseAddress = new Uri(options.Addresses[0], "/v1/"),
            // Disable the client's timeout because the handler enforces its own.
            Timeout = Timeout.InfiniteTimeSpan,
        };
    }

    internal VaultHttpHandler Handler => _handler;

    internal HttpClient Http { get; }

    /// <summary>Sends a request to Vault and parses the response.</summary>
    /// <param name="operation">A description of the call for error messages.</param>
    /// <param name="isIdempotent">Whether the call is idempotent and can therefore be retried.</param>
    /// <param name="secretPaths">The JSON paths of the secret values to keep, such as <c>data.data.password</c>.</param>
    /// <exception cref="VaultException">Vault rejected the request or is unavailable.</exception>
    internal Task<VaultResponse> SendRequestAsync(
        HttpMethod method, string path, VaultToken? token, ReadOnlyMemory<byte>? body, string operation, bool isIdempotent,
        CancellationToken cancellationToken,
            params string[] secretPaths)
    {
        return isIdempotent ? VaultRetry.RunAsync(SendOnceAsync, _time, cancellationToken) : SendOnceAsync();

        async Task<VaultResponse> SendOnceAsync()
        {
            using var request = CreateRequest(method, path, token, body, operation);
            // Headers only: HttpClient would otherwise buffer the secret in managed memory.
            using var response = await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
            return await ReadResponseAsync(response, operation, secretPaths, cancellationToken);
        }
    }

    public void Dispose()
    {
        Http.Dispose();
        _handler.Dispose();
    }

    private static HttpRequestMessage CreateRequest(HttpMethod method, string path, VaultToken? token, ReadOnlyMemory<byte>? body, string operation)
    {
        var request = new HttpRequestMessage(method, new Uri(path, UriKind.Relative));
        request.Options.Set(VaultHttpHandler.OperationKey, operation);
        request.Options.Set(VaultHttpHandler.UnbufferedKey, true);
        if (token is not null)
            request.Headers.TryAddWithoutValidation("X-Vault-Token", token.Value);
        if (body is { } bytes)
            request.Content = new ReadOnlyMemoryContent(bytes) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };
        return request;
    }

    private async Task<VaultResponse> ReadResponseAsync(
        HttpResponseMessage response, string operation, string[] secretPaths, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(_options.Timeout);
        try
        {
            await using var stream = await response.Content.ReadAsStreamAsync(deadline.Token);
            using var content = await SecretBuffer.ReadToEndAsync(stream, MaxResponseBytes, deadline.Token)
                ?? throw new VaultException($"{operation}: Vault's response is larger than {MaxResponseBytes} bytes");
            return content.Length == 0 ? new VaultResponse() : VaultResponse.Parse(content.GetSpan(), secretPaths);
        }
        catch (Exception error)
        {
            var failure = _handler.TranslateFailure(error, operation, cancellationToken);
            if (failure is null) throw;
            throw failure;
        }
    }
}
