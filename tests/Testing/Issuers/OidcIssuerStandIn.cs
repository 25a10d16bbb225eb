using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Testing;

/// <summary>
/// An OpenID Connect provider over HTTP. Supports discovery, JWKS, the authorization code flow with PKCE, single-use refresh tokens and
/// logout. Signs every caller in as the same user without a prompt, but validates requests as strictly as a real provider.
/// </summary>
public sealed class OidcIssuerStandIn : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, IQueryCollection> _codes = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, bool> _refreshTokens = new(StringComparer.Ordinal);
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly SemaphoreSlim _refreshSignal = new(0);
    private readonly WebApplication _app;

    private OidcIssuerStandIn(WebApplication app)
    {
        _app = app;
        var point = _key.ExportParameters(includePrivateParameters: false).Q;
        var (x, y) = (Base64Url.EncodeToString(point.X), Base64Url.EncodeToString(point.Y));
        Jwks = $$"""{"keys":[{"kty":"EC","crv":"P-256","use":"sig","alg":"ES256","kid":"own","x":"{{x}}","y":"{{y}}"}]}""";
    }

    /// <summary>The base URL, which is also the <c>iss</c> claim.</summary>
    public string Address => _app.Urls.First();

    /// <summary>The key set that <c>/jwks</c> returns.</summary>
    public string Jwks { get; set; }

    /// <summary>The number of requests to <c>/jwks</c>.</summary>
    public int JwksRequestCount { get; private set; }

    /// <summary>The client secret that the console must send, or null if none is required.</summary>
    public string? ClientSecret { get; set; }

    /// <summary>Whether the client secret may be sent in the form body. Otherwise, HTTP Basic authentication is required.</summary>
    public bool AcceptsSecretInForm { get; set; }

    public TimeSpan AccessTokenLifetime { get; set; } = TimeSpan.FromMinutes(5);

    public bool IssuesRefreshTokens { get; set; } = true;

    /// <summary>How far the issuer's clock is ahead of the system clock.</summary>
    public TimeSpan ClockSkew { get; set; }

    /// <summary>The <c>aud</c> claim of access tokens.</summary>
    public string Audience { get; set; } = "cavra";

    /// <summary>The roles of the signed-in user.</summary>
    public string[] Roles { get; set; } = ["operator"];

    /// <summary>The ID of an additional public client: an AI agent that receives its authorization code at a loopback redirect URI.</summary>
    public string? AiAgentClientId { get; set; }

    /// <summary>Whether every request returns 503.</summary>
    public bool IsUnavailable { get; set; }

    /// <summary>The number of access tokens issued in exchange for refresh tokens.</summary>
    public int RefreshCount { get; private set; }

    public string? LastRefreshScope { get; private set; }

    /// <summary>The response to a refresh token that is no longer valid.</summary>
    public (string Code, int Status) EndedLoginError { get; set; } = ("invalid_grant", 400);

    public int SignOutCount { get; private set; }

    /// <summary>Waits for a token refresh. Each refresh satisfies one call, even if the refresh happened earlier.</summary>
    public async Task WaitForRefreshAsync(TimeSpan timeout)
    {
        if (!await _refreshSignal.WaitAsync(timeout)) throw new TimeoutException($"nobody asked for another access token within {timeout}");
    }

    /// <summary>Ends all sign-in sessions, so that existing refresh tokens are rejected.</summary>
    public void RevokeRefreshTokens() => _refreshTokens.Clear();

    /// <summary>Starts the issuer on the given port, or on a free port by default. With a certificate, it serves HTTPS.</summary>
    public static async Task<OidcIssuerStandIn> StartAsync(int port = 0, X509Certificate2? certificate = null)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, port, listener =>
        {
            if (certificate is not null) listener.UseHttps(certificate);
        }));
        var app = builder.Build();
        var issuer = new OidcIssuerStandIn(app);
        app.Use((context, next) =>
        {
            if (!issuer.IsUnavailable) return next(context);
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            return Task.CompletedTask;
        });
        app.MapGet("/.well-known/openid-configuration", issuer.GetDiscoveryDocument);
        app.MapGet("/jwks", () =>
        {
            issuer.JwksRequestCount++;
            return Results.Text(issuer.Jwks, "application/json");
        });
        app.MapGet("/authorize", (HttpRequest request) => issuer.HandleAuthorizeRequest(request.Query));
        app.MapPost("/token", issuer.HandleTokenRequestAsync);
        app.MapGet("/logout", (HttpRequest request) => issuer.HandleLogoutRequest(request.Query));
        await app.StartAsync();
        return issuer;
    }

    /// <summary>Creates an access token for the user, like the one that the token endpoint returns.</summary>
    public string CreateAccessToken() => CreateSignedToken(Audience, AccessTokenLifetime, null);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _key.Dispose();
        _refreshSignal.Dispose();
    }

    private IResult GetDiscoveryDocument() => Results.Json(new
    {
        issuer = Address,
        authorization_endpoint = Address + "/authorize",
        token_endpoint = Address + "/token",
        jwks_uri = Address + "/jwks",
        end_session_endpoint = Address + "/logout",
        response_types_supported = new[] { "code" },
        subject_types_supported = new[] { "public" },
        id_token_signing_alg_values_supported = new[] { "ES256" },
        code_challenge_methods_supported = new[] { "S256" },
        token_endpoint_auth_methods_supported = AiAgentClientId is not null ? new[] { "none" }
            : AcceptsSecretInForm ? ["client_secret_basic", "client_secret_post"] : ["client_secret_basic"],
    });

    private IResult HandleAuthorizeRequest(IQueryCollection query)
    {
        var isAiAgent = AiAgentClientId is not null && query["client_id"] == AiAgentClientId && new Uri(query["redirect_uri"]!).IsLoopback;
        var isConsole = query["client_id"] == "cavra-console" && query["redirect_uri"].ToString().EndsWith("/auth/callback", StringComparison.Ordinal);
        if (!isAiAgent && !isConsole)
            return Results.BadRequest("unknown client or redirect_uri");
        var isValid = query["response_type"] == "code" && query["code_challenge_method"] == "S256"
            && query["scope"].ToString().Split(' ').Contains("openid");
        var code = Guid.NewGuid().ToString("N");
        if (isValid) _codes[code] = query;
        return Results.Redirect(QueryHelpers.AddQueryString(query["redirect_uri"]!, new Dictionary<string, string?>
        {
            [isValid ? "code" : "error"] = isValid ? code : "invalid_request",
            ["state"] = query["state"],
        }));
    }

    private async Task<IResult> HandleTokenRequestAsync(HttpRequest request)
    {
        var form = await request.ReadFormAsync();
        if (!IsClientAuthenticated(request, form)) return CreateErrorResult("invalid_client", StatusCodes.Status401Unauthorized);
        string? nonce = null;
        switch (form["grant_type"])
        {
            case "authorization_code":
                var challenge = Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(form["code_verifier"].ToString())));
                if (!_codes.TryRemove(form["code"].ToString(), out var authorizeQuery) || form["redirect_uri"] != authorizeQuery["redirect_uri"]
                    || challenge != authorizeQuery["code_challenge"]) return CreateErrorResult("invalid_grant");
                nonce = authorizeQuery["nonce"];
                break;
            case "refresh_token":
                LastRefreshScope = form["scope"];
                if (!_refreshTokens.TryRemove(form["refresh_token"]!, out _)) return CreateErrorResult(EndedLoginError.Code, EndedLoginError.Status);
                RefreshCount++;
                _refreshSignal.Release();
                break;
            default:
                return CreateErrorResult("unsupported_grant_type");
        }

        var response = new Dictionary<string, object>
        {
            ["access_token"] = CreateSignedToken(Audience, AccessTokenLifetime, null, form["client_id"]),
            ["id_token"] = CreateSignedToken("cavra-console", TimeSpan.FromMinutes(5), nonce),
            ["token_type"] = "Bearer",
            ["expires_in"] = (int)AccessTokenLifetime.TotalSeconds,
        };
        if (IssuesRefreshTokens)
        {
            var refreshToken = Guid.NewGuid().ToString("N");
            _refreshTokens[refreshToken] = true;
            response["refresh_token"] = refreshToken;
        }

        return Results.Json(response);
    }

    private IResult HandleLogoutRequest(IQueryCollection query)
    {
        var redirectUri = query["post_logout_redirect_uri"].ToString();
        if (query["client_id"] != "cavra-console" || !redirectUri.EndsWith("/auth/callback", StringComparison.Ordinal))
            return Results.BadRequest("unknown client or post_logout_redirect_uri");
        RevokeRefreshTokens();
        SignOutCount++;
        return Results.Redirect(redirectUri);
    }

    // RFC 6749, section 2.3.1: a client must use only one authentication method per request.
    private bool IsClientAuthenticated(HttpRequest request, IFormCollection form)
    {
        var authorization = request.Headers.Authorization.ToString();
        if (AiAgentClientId is not null && form["client_id"] == AiAgentClientId) return authorization.Length == 0 && !form.ContainsKey("client_secret");
        if (ClientSecret is null) return form["client_id"] == "cavra-console" && authorization.Length == 0 && !form.ContainsKey("client_secret");
        if (form.ContainsKey("client_secret")) return AcceptsSecretInForm && authorization.Length == 0 && form["client_secret"] == ClientSecret;
        return authorization == "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes("cavra-console:" + Uri.EscapeDataString(ClientSecret)));
    }

    private static IResult CreateErrorResult(string error, int status = StatusCodes.Status400BadRequest) =>
        Results.Json(new { error }, statusCode: status);

    private string CreateSignedToken(string audience, TimeSpan lifetime, string? nonce, string? clientId = null)
    {
        var now = DateTimeOffset.UtcNow + ClockSkew;
        var claims = new Dictionary<string, object>
        {
            ["iss"] = Address,
            ["aud"] = audience,
            ["sub"] = "otto",
            ["tenant"] = "acme",
            ["roles"] = Roles,
            ["iat"] = now.ToUnixTimeSeconds(),
            ["nbf"] = now.ToUnixTimeSeconds(),
            ["exp"] = (now + lifetime).ToUnixTimeSeconds(),
            ["jti"] = Guid.NewGuid().ToString("N"),
        };
        if (nonce is not null) claims["nonce"] = nonce;
        if (!string.IsNullOrEmpty(clientId)) claims["azp"] = clientId;
        var header = Base64Url.EncodeToString("""{"alg":"ES256","typ":"JWT","kid":"own"}"""u8);
        var signingInput = header + "." + Base64Url.EncodeToString(JsonSerializer.SerializeToUtf8Bytes(claims));
        return signingInput + "." + Base64Url.EncodeToString(_key.SignData(Encoding.ASCII.GetBytes(signingInput), HashAlgorithmName.SHA256));
    }
}
