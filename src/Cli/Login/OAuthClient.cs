using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using Cavra.Actors.Cli.BreakGlass;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Installation.Network;
using Duende.IdentityModel;
using Duende.IdentityModel.Client;

namespace Cavra.Actors.Cli.Login;

/// <summary>Sends requests to an identity provider's token, device authorization and revocation endpoints.</summary>
internal sealed class OAuthClient(OAuthClientSettings settings, TimeProvider time, string? caPem) : IDisposable
{
    internal const string ProviderPeer = "the identity provider";

    /// <summary>The length of the longest token that the server accepts.</summary>
    internal const int MaxTokenLength = 24 * 1024;

    private const long MaxTokenLifetimeSeconds = 366 * 86_400;
    private readonly HttpClient _http = CreateHttpClient(caPem);

    internal OAuthClientSettings Settings => settings;

    public void Dispose() => _http.Dispose();

    /// <summary>Creates a client that follows no redirects, because a redirect could send a token to another host.</summary>
    internal static HttpClient CreateHttpClient(string? caPem = null) => new(new SocketsHttpHandler
    {
        ConnectTimeout = TimeSpan.FromSeconds(5),
        AllowAutoRedirect = false,
        SslOptions = CertificateChainValidator.CreateAdditionalOptions(caPem),
    })
    {
        Timeout = TimeSpan.FromSeconds(20),
        MaxResponseContentBufferSize = 1 << 20,
    };

    /// <summary>Sends a request and returns the response. The body is undefined if it is not JSON.</summary>
    /// <param name="peer">The name of the other party in error messages, such as "the identity provider".</param>
    internal static async Task<(int Status, JsonElement Body)> SendAsync(
        HttpClient http, HttpRequestMessage request, string peer, CancellationToken cancellationToken)
    {
        var status = 0;
        try
        {
            request.Headers.Accept.ParseAdd("application/json");
            using var response = await http.SendAsync(request, cancellationToken);
            status = (int)response.StatusCode;
            return (status, JsonElement.Parse(await response.Content.ReadAsByteArrayAsync(cancellationToken)));
        }
        catch (JsonException)
        {
            return (status, default);
        }
        catch (Exception e) when (e is HttpRequestException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            throw CreateUnreachableError(peer, request.RequestUri!, e);
        }
    }

    internal Task<TokenResponse> RedeemCodeAsync(string code, string verifier, string redirectUri, CancellationToken cancellationToken) => PostAsync(
        settings.TokenEndpoint, new AuthorizationCodeTokenRequest { Code = code, CodeVerifier = verifier, RedirectUri = redirectUri },
        _http.RequestAuthorizationCodeTokenAsync, cancellationToken);

    /// <param name="verifier">The PKCE verifier, or null.</param>
    internal Task<DeviceAuthorizationResponse> StartDeviceFlowAsync(Uri endpoint, string? verifier, CancellationToken cancellationToken)
    {
        var request = new DeviceAuthorizationRequest { Scope = settings.Scope };
        if (verifier is not null)
        {
            request.Parameters.Add(OidcConstants.AuthorizeRequest.CodeChallenge, CreateCodeChallenge(verifier));
            request.Parameters.Add(OidcConstants.AuthorizeRequest.CodeChallengeMethod, OidcConstants.CodeChallengeMethods.Sha256);
        }

        return PostAsync(endpoint, request, _http.RequestDeviceAuthorizationAsync, cancellationToken);
    }

    internal Task<TokenResponse> RedeemDeviceCodeAsync(string deviceCode, string? verifier, CancellationToken cancellationToken)
    {
        var request = new DeviceTokenRequest { DeviceCode = deviceCode };
        request.Parameters.AddOptional(OidcConstants.TokenRequest.CodeVerifier, verifier);
        return PostAsync(settings.TokenEndpoint, request, _http.RequestDeviceTokenAsync, cancellationToken);
    }

    /// <summary>
    /// Exchanges the refresh token for new tokens, or returns null if the identity provider has ended the login. The request cannot be
    /// canceled: after the provider has used up the old refresh token, the new one must be saved.
    /// </summary>
    internal async Task<SavedTokens?> RefreshAsync(SavedTokens old)
    {
        var response = await RequestRefreshAsync(old.Refresh!, settings.Scope);
        if (OAuthRefreshRules.ShouldRetryWithoutScope(GetErrorCode(response)) && !string.IsNullOrEmpty(settings.Scope))
            response = await RequestRefreshAsync(old.Refresh!, scope: null);
        // A provider can omit the ID token from a refresh. The old one may still be valid, and the new refresh token must be kept.
        if (response is { HttpStatusCode: HttpStatusCode.OK, Json: not null })
            return ReadTokens(response, old.IsIdToken, old.Refresh)
                ?? CreateTokens(response, old.Bearer, old.IsIdToken, old.Refresh, ExplainMissingToken(response, old.IsIdToken));
        if (OAuthRefreshRules.IsLoginEnded((int)response.HttpStatusCode, GetErrorCode(response))) return null;
        throw new ApiUnreachableException(
            $"cannot refresh your login: the identity provider returned {FormatError(response)}. Try again later, or run `{CliExecutable.Name} login`."
                + EmergencyLoginCommand.OutageHint);
    }

    /// <summary>Revokes a refresh token (RFC 7009). Returns false if the identity provider did not confirm it.</summary>
    internal async Task<bool> TryRevokeAsync(string refreshToken, CancellationToken cancellationToken)
    {
        if (settings.RevocationEndpoint is not { } endpoint) return false;
        try
        {
            var request = new TokenRevocationRequest { Token = refreshToken, TokenTypeHint = OidcConstants.TokenTypes.RefreshToken };
            var response = await PostAsync(endpoint, request, _http.RevokeTokenAsync, cancellationToken);
            return response.HttpStatusCode == HttpStatusCode.OK;
        }
        catch (ApiUnreachableException)
        {
            return false;
        }
    }

    /// <summary>Reads a token response. Returns null if it lacks the requested kind of token.</summary>
    /// <param name="oldRefreshToken">The refresh token to keep if the response has no new one.</param>
    internal SavedTokens? ReadTokens(TokenResponse response, bool useIdToken, string? oldRefreshToken = null)
    {
        var bearer = GetToken(response, useIdToken);
        if (!IsValidBearerToken(bearer)) return null;
        return CreateTokens(response, bearer, useIdToken, oldRefreshToken, null);
    }

    /// <summary>Explains why <see cref="ReadTokens"/> returned null.</summary>
    internal static string ExplainMissingToken(TokenResponse response, bool useIdToken)
    {
        var kind = useIdToken ? "ID token" : "access token";
        var length = GetToken(response, useIdToken).Length;
        return length > MaxTokenLength
            ? $"the identity provider's {kind} has {length} characters, but the limit is {MaxTokenLength}. Ask an admin to include fewer groups in it."
            : $"the identity provider returned no {kind}.";
    }

    internal static bool IsValidBearerToken(string token) => token.Length is > 0 and <= MaxTokenLength && token.All(c => c is > ' ' and <= '~');

    internal static string CreateCodeChallenge(string verifier) => Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(verifier)));

    /// <summary>Returns null unless the number is positive.</summary>
    internal static TimeSpan? LimitSeconds(int? seconds, long max) => seconds > 0 ? TimeSpan.FromSeconds(Math.Min(seconds.Value, max)) : null;

    /// <summary>Returns the OAuth error, or an empty string. The library's own property has it only for HTTP 400.</summary>
    internal static string GetErrorCode(ProtocolResponse response) => response.TryGet(OidcConstants.TokenResponse.Error) ?? "";

    internal static string FormatError(ProtocolResponse response) => GetErrorCode(response) is { Length: > 0 } error
        ? FormatError(error, response.TryGet(OidcConstants.TokenResponse.ErrorDescription))
        : $"HTTP {(int)response.HttpStatusCode}";

    internal static string FormatError(string error, string? description) =>
        string.IsNullOrEmpty(description) ? error : $"{error} ({description.Split('\r', '\n')[0].TrimEnd('.')})";

    private static string GetToken(TokenResponse response, bool useIdToken) => (useIdToken ? response.IdentityToken : response.AccessToken) ?? "";

    private static ApiUnreachableException CreateUnreachableError(string peer, Uri address, Exception error)
    {
        var failure = error as HttpRequestException;
        var reason = failure is null ? "The request timed out." : TlsErrorFormatter.Format(failure) ?? failure.GetBaseException().Message;
        if (peer == ProviderPeer) reason += EmergencyLoginCommand.OutageHint;
        return new($"cannot reach {peer} at {address.GetLeftPart(UriPartial.Authority)}: {reason}")
        {
            HasUntrustedCertificate = failure is not null && CertificateChainValidator.IsUntrustedCertificateError(failure),
        };
    }

    private Task<TokenResponse> RequestRefreshAsync(string refreshToken, string? scope) => PostAsync(
        settings.TokenEndpoint, new RefreshTokenRequest { RefreshToken = refreshToken, Scope = scope },
        _http.RequestRefreshTokenAsync, CancellationToken.None);

    /// <summary>Sends a request with the client's credentials.</summary>
    /// <exception cref="ApiUnreachableException">The identity provider did not respond.</exception>
    private async Task<TResponse> PostAsync<TRequest, TResponse>(
        Uri endpoint, TRequest request, Func<TRequest, CancellationToken, Task<TResponse>> send, CancellationToken cancellationToken)
        where TRequest : ProtocolRequest
        where TResponse : ProtocolResponse, new()
    {
        request.RequestUri = endpoint;
        request.ClientId = settings.ClientId;
        request.ClientSecret = settings.ClientSecret;
        request.ClientCredentialStyle = ClientCredentialStyle.PostBody;
        try
        {
            var response = await send(request, cancellationToken);
            if (response.HttpResponse is not { } received)
                throw CreateUnreachableError(ProviderPeer, endpoint, response.Exception!);

            // The library's properties throw if the body is JSON but no object.
            var isReadable = response.Json is not { } json || new ApiValue(json).IsObject;
            return isReadable ? response : await ProtocolResponse.FromHttpResponseAsync<TResponse>(received, skipJsonParsing: true);
        }
        catch (OperationCanceledException error) when (!cancellationToken.IsCancellationRequested)
        {
            throw CreateUnreachableError(ProviderPeer, endpoint, error);
        }
    }

    private SavedTokens CreateTokens(TokenResponse response, string bearer, bool isIdToken, string? oldRefreshToken, string? problem) => new()
    {
        Bearer = bearer,
        IsIdToken = isIdToken,
        Refresh = response.RefreshToken is { Length: > 0 } refresh ? refresh : oldRefreshToken,
        ExpiresAt = LimitSeconds(response.ExpiresIn, MaxTokenLifetimeSeconds) is { } lifetime ? time.GetUtcNow() + lifetime : null,
        RefreshProblem = problem,
    };
}
