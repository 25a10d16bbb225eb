using System.Collections.Concurrent;
using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Sending;

/// <summary>
/// Tokens of an identity provider for connectors that log in there as an application (client credentials, RFC 6749, 4.4). Renewed before their end.
/// </summary>
internal sealed class AccessTokens(HttpClient http, TimeProvider time) : IDisposable
{
    private const int LargestAnswer = 64 * 1024;
    private readonly SemaphoreSlim _asking = new(1, 1);
    private readonly ConcurrentDictionary<ClientCredentials, (string Token, DateTimeOffset RenewAt)> _known = new();

    /// <summary>A token that is good now.</summary>
    /// <exception cref="AccessTokenException">The provider gives none.</exception>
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

    /// <summary>The endpoint refused the token: the next attempt takes another.</summary>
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

    // A number (RFC 6749, 5.1), which some providers write as text. Unknown: shorter than any provider's tokens last.
    private static double Lifetime(JsonElement answer) => !answer.TryGetProperty("expires_in", out var seconds) ? 300
        : seconds.ValueKind != JsonValueKind.String ? seconds.GetDouble()
        : double.TryParse(seconds.GetString(), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 300;
}

/// <summary>The identity provider gave no token.</summary>
/// <param name="status">Its answer's status; null when the answer held no token.</param>
internal sealed class AccessTokenException(int? status) : Exception(
    status is null ? "the token endpoint's response does not contain a token" : $"the token endpoint returned {status}")
{
    public int? Status { get; } = status;
}
