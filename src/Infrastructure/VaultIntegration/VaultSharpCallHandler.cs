using Cavra.Actors.Credentials.Vault;
using VaultSharp;
using VaultSharp.V1;
using VaultSharp.V1.AuthMethods;
using VaultSharpClient = VaultSharp.VaultClient;

namespace Cavra.Actors.VaultIntegration;

/// <summary>
/// One VaultSharp call, sent through <see cref="VaultHttpHandler"/>. VaultSharp takes no cancellation token and binds a client to one login, so each
/// call gets its own lightweight client. The connections belong to the handler.
/// </summary>
/// <param name="operation">Names the call in errors.</param>
internal sealed class VaultSharpCallHandler(VaultHttpHandler handler, string operation, CancellationToken callerToken) : HttpMessageHandler
{
    // Never contacted: the handler replaces it with the active node.
    private const string PlaceholderAddress = "https://vault.invalid";

    /// <summary>The request ID in Vault's audit log. Captured here because VaultSharp discards it for logins.</summary>
    internal string RequestId { get; private set; } = "";

    /// <summary>Runs the call with a new VaultSharp client.</summary>
    /// <exception cref="VaultException">Vault rejected the call, is unavailable, or sent an unexpected response.</exception>
    internal async Task<T> InvokeVaultAsync<T>(IAuthMethodInfo authentication, Func<IVaultClientV1, Task<T>> call)
    {
        using var http = new HttpClient(this, disposeHandler: false) { Timeout = Timeout.InfiniteTimeSpan };
        var settings = new VaultClientSettings(PlaceholderAddress, authentication)
        {
            UseVaultTokenHeaderInsteadOfAuthorizationHeader = true,
            MyHttpClientProviderFunc = unused =>
            {
                unused.Dispose();
                return http;
            },
        };
        try
        {
            return await call(new VaultSharpClient(settings).V1);
        }
        catch (Exception error) when (error is not VaultException)
        {
            callerToken.ThrowIfCancellationRequested();
            // VaultSharp also throws plain exceptions, and their messages can quote the response or the token.
            throw new VaultException($"{operation}: the response is not a valid Vault API response ({error.GetType().Name})");
        }
    }

    /// <inheritdoc/>
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        request.Options.Set(VaultHttpHandler.OperationKey, operation);
        using var invoker = new HttpMessageInvoker(handler, disposeHandler: false);
        var response = await invoker.SendAsync(request, callerToken);
        RequestId = ReadRequestId(await response.Content.ReadAsByteArrayAsync(callerToken));
        return response;
    }

    private static string ReadRequestId(byte[] body)
    {
        if (body.Length == 0) return "";
        using var document = JsonDocument.Parse(body);
        return document.RootElement.TryGetProperty("request_id", out var id) ? id.GetString() ?? "" : "";
    }
}
