using System.Collections.Concurrent;
using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Sending;

/// <summary>
/// Obtains and caches OAuth access tokens using the client credentials grant (RFC 6749, section 4.4). Tokens are renewed before they
/// expire.
/// </summary>
internal sealed class AccessTokens(HttpClient http, TimeProvider time) : IDisposable
{
    private const int LargestAnswer = 64 * 1024;
    private readonly SemaphoreSlim _asking = new(1, 1);
    private readonly ConcurrentDictionary<ClientCredentials, (string Token, DateTimeOffset RenewAt)> _known = new();

    /// <summary>Returns a valid access token, requesting a new one if necessary.</summary>
    /// <exception cref="AccessTokenException">The identity provider did not issue a token.</exception>
    public async Task<string> Get(ClientCredentials client, CancellationToken cancellationToken)
    {
        if (Known(client) is { } known) return known;
        await _asking.WaitAsync(cancellationToken);
        try
        {
            if (Known(client) is { } meanwhile) return meanwhile;
            var (token, seconds) = await Ask(client, cancellationToken);
            _known[client] = (token, time.GetUtcNow() + (TimeSpan.FromSeconds(seconds) * 0.8));
            return token;
        }
        finally
        {
            _asking.Release();
        }
    }

    /// <summary>Evicts the cached token after an endpoint rejects it, so that the next attempt requests a new one.</summary>
    public void Forget(ClientCredentials client) => _known.TryRemove(client, out _);

    public void Dispose() => _asking.Dispose();

    private string? Known(ClientCredentials client) => _known.TryGetValue(client, out var known) && time.GetUtcNow() < known.RenewAt
        ? known.Token : null;

    private async Task<(string Token, double Seconds)> Ask(ClientCredentials client, CancellationToken cancellationToken)
    {
        using var form = new FormUrlEncodedContent(
        [
            new("grant_type", "client_credentials"), new("client_id", client.Id), new("client_secret", client.Secret), new("scope", client.Scope),
        ]);
        using var request = new HttpRequestMessage(HttpMethod.Post, client.TokenUrl) { Content = form };
        using var answer = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        if (!answer.IsSuccessStatusCode) throw new AccessTokenException((int)answer.StatusCode);
        await answer.Content.LoadIntoBufferAsync(LargestAnswer, cancellationToken);
        try
        {
            using var document = JsonDocument.Parse(await answer.Content.ReadAsByteArrayAsync(cancellationToken));
            return (document.RootElement.GetProperty("access_token").GetString()!, Lifetime(document.RootElement));
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw new AccessTokenException(null);
        }
    }

    // `expires_in` is a number (RFC 6749, section 5.1), but some providers send a string. The 300-second fallback is shorter than any
    // provider's token lifetime.
    private static double Lifetime(JsonElement answer) => !answer.TryGetProperty("expires_in", out var seconds) ? 300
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
