using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.VaultIntegration.Logins;

namespace Cavra.Actors.VaultIntegration.Aws;

/// <summary>The container endpoint or the instance metadata service. It uses no proxy, follows no redirects, and never quotes a response.</summary>
/// <param name="name">Names the source in errors.</param>
internal sealed class AwsCredentialHttpClient(string name, Uri address, TimeSpan timeout) : IDisposable
{
    private const int MaxResponseBytes = 64 * 1024;

    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false })
    {
        Timeout = timeout,
        MaxResponseContentBufferSize = MaxResponseBytes,
    };

    internal static VaultException CreateError(string problem) => new($"getting AWS credentials: {problem}");

    /// <summary>Sends a request and returns the response body.</summary>
    /// <param name="path">An absolute path, or empty for the base URL.</param>
    /// <exception cref="VaultException">The source is unreachable or returned an error.</exception>
    internal async Task<string> SendAsync(HttpMethod method, string path, (string Name, string Value)? header, CancellationToken cancellationToken)
    {
        var source = $"{name} at {address.GetLeftPart(UriPartial.Authority)}";
        using var request = new HttpRequestMessage(method, new Uri(address, path));
        if (header is var (field, value))
        {
            if (!VaultSecretFileReader.IsValidHeaderValue(value) || !request.Headers.TryAddWithoutValidation(field, value))
                throw CreateError($"the token for {source} is not a single line of ASCII text");
        }

        try
        {
            using var response = await _http.SendAsync(request, cancellationToken);
            return response.IsSuccessStatusCode
                ? await response.Content.ReadAsStringAsync(cancellationToken)
                : throw CreateError($"{source} returned HTTP {(int)response.StatusCode}");
        }
        catch (HttpRequestException error)
        {
            throw CreateError($"the request to {source} failed ({error.HttpRequestError})");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw CreateError($"{source} did not respond within {timeout.TotalSeconds:0} s");
        }
    }

    public void Dispose() => _http.Dispose();
}
