using System.Collections.Concurrent;
using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Sending;

/// <summary>
/// Obtains and caches OAuth access tokens using the client credentials grant (RFC 6749, section 4.4). Tokens are renewed before they
/// expire.
/// </summary>
internal sealed class OAuthAccessTokenCache(HttpClient http, TimeProvider time) : IDisposable
{
    private const int MaxResponseBytes = 64 * 1024;
    private readonly SemaphoreSlim _requestLock = new(1, 1);
    private readonly ConcurrentDictionary<ClientCredentials, (string Token, DateTimeOffset RenewAt)> _tokens = new();

    /// <summary>Returns a valid access token, requesting a new one if necessary.</summary>
    /// <exception cref="AccessTokenException">The identity provider did not issue a token.</exception>
    public async Task<string> GetTokenAsync(ClientCredentials client, CancellationToken cancellationToken)
    {
        var cachedToken = GetCachedToken(client);
        if (cachedToken is not null) return cachedToken;
        await _requestLock.WaitAsync(cancellationToken);
        try
        {
            var refreshedToken = GetCachedToken(client);
            if (refreshedToken is not null) return refreshedToken;
            var (token, seconds) = await RequestTokenAsync(client, cancellationToken);
            _tokens[client] = (token, time.GetUtcNow() + (TimeSpan.FromSeconds(seconds) * 0.8));
            return token;
        }
        finally
        {
            _requestLock.Release();
        }
    }

    /// <summary>Evicts the cached token after an endpoint rejects it, so that the next attempt requests a new one.</summary>
    public void InvalidateToken(ClientCredentials client) => _tokens.TryRemove(client, out _);

    public void Dispose() => _requestLock.Dispose();

    private string? GetCachedToken(ClientCredentials client) => _tokens.TryGetValue(client, out var entry) && time.GetUtcNow() < entry.RenewAt
        ? entry.Token : null;

    private async Task<(string Token, double Seconds)> RequestTokenAsync(ClientCredentials client, CancellationToken cancellationToken)
    {
        using var form = new FormUrlEncodedContent(
        [
            new("grant_type", "client_credentials"), new("client_id", client.Id), new("client_secret", client.Secret), new("scope", client.Scope),
        ]);
        using var request = new HttpRequestMessage(HttpMethod.Post, client.TokenUrl) { Content = form };
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        if (!response.IsSuccessStatusCode) throw new AccessTokenException((int)response.StatusCode);
        await response.Content.LoadIntoBufferAsync(MaxResponseBytes, cancellationToken);
        try
        {
            using var document = JsonDocument.Parse(await response.Content.ReadAsByteArrayAsync(cancellationToken));
            return (document.RootElement.GetProperty("access_token").GetString()!, ReadLifetimeSeconds(document.RootElement));
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw new AccessTokenException(null);
        }
    }

    // `expires_in` is a number (RFC 6749, section 5.1), but some providers send a string. The 300-second fallback is shorter than any
    // provider's token lifetime.
    private static double ReadLifetimeSeconds(JsonElement response) => !response.TryGetProperty("expires_in", out var seconds) ? 300
        : seconds.ValueKind != JsonValueKind.String ? seconds.GetDouble()
        : double.TryParse(seconds.GetString(), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 300;
}

/// <summary>Thrown when the identity provider does not issue an access token.</summary>
/// <param name="status">The HTTP status code, or null if a successful response contained no token.</param>
internal sealed class AccessTokenException(int? status) : Exception(
    status is null ? "the token endpoint's response does not contain a token" : $"the token endpoint returned {status}")
{
    public int? Status { get; } = status;
}
