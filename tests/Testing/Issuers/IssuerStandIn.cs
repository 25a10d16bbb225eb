using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Security.Cryptography;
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
public sealed class IssuerStandIn : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, IQueryCollection> _codes = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, bool> _refreshTokens = new(StringComparer.Ordinal);
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly SemaphoreSlim _renewed = new(0);
    private readonly WebApplication _app;

    private IssuerStandIn(WebApplication app)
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
    public int KeyRequests { get; private set; }

    /// <summary>The client secret that the console must send, or null if none is required.</summary>
    public string? Secret { get; set; }

    /// <summary>Whether the client secret may be sent in the form body. Otherwise, HTTP Basic authentication is required.</summary>
    public bool TakesSecretInForm { get; set; }

    public TimeSpan AccessTokenLasts { get; set; } = TimeSpan.FromMinutes(5);

    public bool GivesRefreshTokens { get; set; } = true;

    /// <summary>How far the issuer's clock is ahead of the system clock.</summary>
    public TimeSpan ClockAhead { get; set; }

    /// <summary>The <c>aud</c> claim of access tokens.</summary>
    public string Audience { get; set; } = "cavra";

    /// <summary>The roles of the signed-in user.</summary>
    public string[] Roles { get; set; } = ["operator"];

    /// <summary>The ID of an additional public client: an AI agent that receives its authorization code at a loopback redirect URI.</summary>
    public string? AgentClient { get; set; }

    /// <summary>Whether every request returns 503.</summary>
    public bool IsAway { get; set; }

    /// <summary>The number of access tokens issued in exchange for refresh tokens.</summary>
    public int Renewals { get; private set; }

    public int SignOuts { get; private set; }

    /// <summary>Waits for a token refresh. Each refresh satisfies one call, even if the refresh happened earlier.</summary>
    public async Task Renewed(TimeSpan atMost)
    {
        if (!await _renewed.WaitAsync(atMost)) throw new TimeoutException($"nobody asked for another access token within {atMost}");
    }

    /// <summary>Ends all sign-in sessions, so that existing refresh tokens are rejected.</summary>
    public void EndSessions() => _refreshTokens.Clear();

    /// <summary>Starts the issuer on the given port, or on a free port by default.</summary>
    public static async Task<IssuerStandIn> Start(int port = 0)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls($"http://127.0.0.1:{port}");
        var app = builder.Build();
        var issuer = new IssuerStandIn(app);
        app.Use((context, next) =>
        {
            if (!issuer.IsAway) return next(context);
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            return Task.CompletedTask;
        });
        app.MapGet("/.well-known/openid-configuration", issuer.Describe);
        app.MapGet("/jwks", () =>
        {
            issuer.KeyRequests++;
            return Results.Text(issuer.Jwks, "application/json");
        });
        app.MapGet("/authorize", (HttpRequest request) => issuer.Authorize(request.Query));
        app.MapPost("/token", issuer.Exchange);
        app.MapGet("/logout", (HttpRequest request) => issuer.SignOut(request.Query));
        await app.StartAsync();
        return issuer;
    }

    /// <summary>Creates an access token for the user, like the one that the token endpoint returns.</summary>
    public string AccessToken() => Sign(Audience, AccessTokenLasts, null);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _key.Dispose();
        _renewed.Dispose();
    }

    private IResult Describe() => Results.Json(new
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
        token_endpoint_auth_methods_supported = AgentClient is not null ? new[] { "none" }
            : TakesSecretInForm ? ["client_secret_basic", "client_secret_post"] : ["client_secret_basic"],
    });

    private IResult Authorize(IQueryCollection query)
    {
        var isAgent = AgentClient is not null && query["client_id"] == AgentClient && new Uri(query["redirect_uri"]!).IsLoopback;
        var isConsole = query["client_id"] == "cavra-console" && query["redirect_uri"].ToString().EndsWith("/auth/callback", StringComparison.Ordinal);
        if (!isAgent && !isConsole)
            return Results.BadRequest("unknown client or redirect_uri");
        var good = query["response_type"] == "code" && query["code_challenge_method"] == "S256"
            && query["scope"].ToString().Split(' ').Contains("openid");
        var code = Guid.NewGuid().ToString("N");
        if (good) _codes[code] = query;
        return Results.Redirect(QueryHelpers.AddQueryString(query["redirect_uri"]!, new Dictionary<string, string?>
        {
            [good ? "code" : "error"] = good ? code : "invalid_request",
            ["state"] = query["state"],
        }));
    }

    private async Task<IResult> Exchange(HttpRequest request)
    {
        var form = await request.ReadFormAsync();
        if (!IsClient(request, form)) return Error("invalid_client", StatusCodes.Status401Unauthorized);
        string? nonce = null;
        switch (form["grant_type"])
        {
            case "authorization_code":
                var challenge = Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(form["code_verifier"].ToString())));
                if (!_codes.TryRemove(form["code"].ToString(), out var asked) || form["redirect_uri"] != asked["redirect_uri"]
                    || challenge != asked["code_challenge"]) return Error("invalid_grant");
                nonce = asked["nonce"];
                break;
            case "refresh_token":
                if (!_refreshTokens.TryRemove(form["refresh_token"]!, out _)) return Error("invalid_grant");
                Renewals++;
                _renewed.Release();
                break;
            default:
                return Error("unsupported_grant_type");
        }

        var answer = new Dictionary<string, object>
        {
            ["access_token"] = Sign(Audience, AccessTokenLasts, null, form["client_id"]),
            ["id_token"] = Sign("cavra-console", TimeSpan.FromMinutes(5), nonce),
            ["token_type"] = "Bearer",
            ["expires_in"] = (int)AccessTokenLasts.TotalSeconds,
        };
        if (GivesRefreshTokens)
        {
            var refresh = Guid.NewGuid().ToString("N");
            _refreshTokens[refresh] = true;
            answer["refresh_token"] = refresh;
        }

        return Results.Json(answer);
    }

    private IResult SignOut(IQueryCollection query)
    {
        var back = query["post_logout_redirect_uri"].ToString();
        if (query["client_id"] != "cavra-console" || !back.EndsWith("/auth/callback", StringComparison.Ordinal))
            return Results.BadRequest("unknown client or post_logout_redirect_uri");
        EndSessions();
        SignOuts++;
        return Results.Redirect(back);
    }

    // RFC 6749, section 2.3.1: a client must use only one authentication method per request.
    private bool IsClient(HttpRequest request, IFormCollection form)
    {
        var basic = request.Headers.Authorization.ToString();
        if (AgentClient is not null && form["client_id"] == AgentClient) return basic.Length == 0 && !form.ContainsKey("client_secret");
        if (Secret is null) return form["client_id"] == "cavra-console" && basic.Length == 0 && !form.ContainsKey("client_secret");
        if (form.ContainsKey("client_secret")) return TakesSecretInForm && basic.Length == 0 && form["client_secret"] == Secret;
        return basic == "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes("cavra-console:" + Uri.EscapeDataString(Secret)));
    }

    private static IResult Error(string error, int status = StatusCodes.Status400BadRequest) => Results.Json(new { error }, statusCode: status);

    private string Sign(string audience, TimeSpan lasts, string? nonce, string? client = null)
    {
        var now = DateTimeOffset.UtcNow + ClockAhead;
        var claims = new Dictionary<string, object>
        {
            ["iss"] = Address,
            ["aud"] = audience,
            ["sub"] = "otto",
            ["tenant"] = "acme",
            ["roles"] = Roles,
            ["iat"] = now.ToUnixTimeSeconds(),
            ["nbf"] = now.ToUnixTimeSeconds(),
            ["exp"] = (now + lasts).ToUnixTimeSeconds(),
            ["jti"] = Guid.NewGuid().ToString("N"),
        };
        if (nonce is not null) claims["nonce"] = nonce;
        if (!string.IsNullOrEmpty(client)) claims["azp"] = client;
        var header = Base64Url.EncodeToString("""{"alg":"ES256","typ":"JWT","kid":"own"}"""u8);
        var signed = header + "." + Base64Url.EncodeToString(JsonSerializer.SerializeToUtf8Bytes(claims));
        return signed + "." + Base64Url.EncodeToString(_key.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256));
    }
}
