using System.Net;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;
using Microsoft.AspNetCore.WebUtilities;

namespace Cavra.Actors.ApiHost.Tests.SignIn;

/// <summary>Tests sign-in through an external identity provider by following redirects as a browser does.</summary>
[Trait("Tier", "Slow")]
public sealed class IssuerSignInTests(IssuerSignInTests.IssuerServerFixture fixture)
    : IClassFixture<IssuerSignInTests.IssuerServerFixture>, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-issuer-").FullName;
    private readonly HttpClient _browser = new(new SocketsHttpHandler { CookieContainer = new(), AllowAutoRedirect = false });
    private readonly OidcIssuerStandIn _issuer = fixture.Issuer;

    public void Dispose()
    {
        _browser.Dispose();
        Directory.Delete(_folder, recursive: true);
        // Reset the shared identity provider for the next test.
        (_issuer.EndedLoginError, _issuer.Roles) = (("invalid_grant", 400), ["operator"]);
        (_issuer.ClientSecret, _issuer.AcceptsSecretInForm, _issuer.Audience) = (null, false, "cavra");
        (_issuer.ClockSkew, _issuer.AccessTokenLifetime, _issuer.IsUnavailable) = (TimeSpan.Zero, TimeSpan.FromMinutes(5), false);
    }

    [Fact]
    public async Task SignIn_CodeFlowWithPkce_KeepsTokenOutOfUrls()
    {
        var host = fixture.Host;

        var authorizeUrl = await GetRedirectLocationAsync(host, "/auth/issuer?return=/executions/4");
        var query = QueryHelpers.ParseQuery(authorizeUrl.Query);
        authorizeUrl.GetLeftPart(UriPartial.Path).ShouldBe(_issuer.Address + "/authorize");
        query["redirect_uri"].ToString().ShouldBe(new Uri(host.Address, "/auth/callback").AbsoluteUri);
        query["code_challenge_method"].ToString().ShouldBe("S256");

        // A callback with a different `state` value belongs to another browser, so its code is rejected.
        (await GetRedirectLocationAsync(host, "/auth/callback?code=good-code&state=other")).OriginalString.ShouldBe("/?sign_in=refused");
        (await GetRedirectLocationAsync(host, "/auth/callback?error=access_denied&state=" + query["state"])).OriginalString.ShouldBe("/?sign_in=refused");
        (await SignInAsync(host, "/auth/issuer?return=//evil.example")).ShouldBe("/");
        (await SignInAsync(host, "/auth/issuer?return=/executions/4")).ShouldBe("/executions/4");

        var session = await GetBrowserSessionAsync(host);
        session["session"].GetProperty("subject").GetString().ShouldBe("otto");
        session["session"].GetProperty("expires_in").GetInt32().ShouldBeInRange(200, 300);
        session["ways"].GetProperty("development").GetArrayLength().ShouldBe(0);
        (await new TestApiClient(_browser).PostAsync(BuildUrl(host, "/auth/session"), new { subject = "admin" })).ShouldBeProblem(403, "forbidden");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task SignIn_ClientSecretRequired_SendsCurrentSecretAfterRotation(bool inForm)
    {
        (_issuer.ClientSecret, _issuer.AcceptsSecretInForm) = ("planted secret+1", inForm);
        var secretFile = Path.Combine(_folder, "secret");
        await File.WriteAllTextAsync(secretFile, _issuer.ClientSecret + "\n");
        await using var host = await StartServerAsync(new() { ["CONSOLE:CLIENT_SECRET_FILE"] = secretFile });
        (await SignInAsync(host)).ShouldBe("/");

        _issuer.ClientSecret = "the next one";
        (await SignInAsync(host)).ShouldBe("/?sign_in=issuer_unavailable");
        await File.WriteAllTextAsync(secretFile, _issuer.ClientSecret);
        (await SignInAsync(host)).ShouldBe("/");
    }

    [Fact]
    public async Task GetSession_ShortLivedToken_IsRenewedUntilIssuerEndsSession()
    {
        _issuer.AccessTokenLifetime = TimeSpan.FromSeconds(50);
        var (host, renewals) = (fixture.Host, _issuer.RefreshCount);
        await SignInAsync(host);
        var first = GetToken(await GetBrowserSessionAsync(host));
        var second = GetToken(await GetBrowserSessionAsync(host));
        second.ShouldNotBe(first);
        _issuer.RefreshCount.ShouldBe(renewals + 2);

        // The current token stays valid until it expires, even if the identity provider refuses to renew it.
        _issuer.RevokeRefreshTokens();
        GetToken(await GetBrowserSessionAsync(host)).ShouldBe(second);
    }

    [Fact]
    public async Task GetSession_TokenExpiredDuringIssuerOutage_RecoversAfterward()
    {
        var clock = new OffsetClock();
        await using var host = await StartServerAsync(clock: clock);
        await SignInAsync(host);
        // Simulate a laptop that was asleep for an hour.
        clock.Offset = _issuer.ClockSkew = TimeSpan.FromHours(1);
        _issuer.IsUnavailable = true;

        var duringOutage = await GetBrowserSessionAsync(host);
        (duringOutage["session"].ValueKind, duringOutage["issuer_away"].GetBoolean()).ShouldBe((System.Text.Json.JsonValueKind.Null, true));

        _issuer.IsUnavailable = false;
        GetToken(await GetBrowserSessionAsync(host)).ShouldNotBeEmpty();

        // The refresh token has expired, so the user must sign in again instead of waiting for the identity provider.
        clock.Offset = _issuer.ClockSkew = TimeSpan.FromHours(2);
        _issuer.RevokeRefreshTokens();
        var expired = await GetBrowserSessionAsync(host);
        (expired["session"].ValueKind, expired["issuer_away"].GetBoolean()).ShouldBe((System.Text.Json.JsonValueKind.Null, false));
    }

    [Fact]
    public async Task SignIn_IssuerUnavailable_ReportsErrorAndRetrySucceeds()
    {
        await using var host = await StartServerAsync();
        _issuer.IsUnavailable = true;
        (await GetRedirectLocationAsync(host, "/auth/issuer")).OriginalString.ShouldBe("/?sign_in=issuer_unavailable");
        _issuer.IsUnavailable = false;
        (await SignInAsync(host)).ShouldBe("/");
    }

    [Theory]
    [InlineData(-60)]
    [InlineData(4)]
    [InlineData(30)]
    public async Task SignIn_SmallClockSkew_Succeeds(int aheadSeconds)
    {
        _issuer.ClockSkew = TimeSpan.FromSeconds(aheadSeconds);
        var host = fixture.Host;
        (await SignInAsync(host)).ShouldBe("/");
        GetToken(await GetBrowserSessionAsync(host)).ShouldNotBeEmpty();
    }

    [Theory]
    [InlineData(120)]
    [InlineData(-3600)]
    public async Task SignIn_LargeClockSkew_NamesTheClocks(int aheadSeconds)
    {
        _issuer.ClockSkew = TimeSpan.FromSeconds(aheadSeconds);
        (await SignInAsync(fixture.Host)).ShouldBe("/?sign_in=clock_skew");
    }

    [Fact]
    public async Task GetSession_DexEndsLogin_SignsOutInsteadOfWaiting()
    {
        var clock = new OffsetClock();
        await using var host = await StartServerAsync(clock: clock);
        (await GetRedirectLocationAsync(host, "/auth/issuer")).Query.ShouldContain("access_type=offline");
        await SignInAsync(host);
        (clock.Offset, _issuer.EndedLoginError) = (TimeSpan.FromHours(1), ("invalid_request", 400));
        _issuer.RevokeRefreshTokens();

        (await GetBrowserSessionAsync(host))["issuer_away"].GetBoolean().ShouldBeFalse();

        _issuer.LastRefreshScope.ShouldBe("openid");
    }

    [Fact]
    public async Task Request_UserWithoutRole_IsToldTheirGroups()
    {
        _issuer.Roles = ["platform-team"];
        _browser.DefaultRequestHeaders.Authorization = new("Bearer", _issuer.CreateAccessToken());

        var response = await new TestApiClient(_browser).GetAsync(BuildUrl(fixture.Host, "/api/v1/me"));

        response.ShouldBeProblem(403, "forbidden");
        response["detail"].GetString().ShouldMention("groups ... otto ... platform-team");
    }

    [Fact]
    public async Task SignIn_WrongAudience_RedirectsWithTokenRefused()
    {
        _issuer.Audience = "another";
        var host = fixture.Host;
        (await SignInAsync(host)).ShouldBe("/?sign_in=token_refused");
        (await GetBrowserSessionAsync(host))["session"].ValueKind.ShouldBe(System.Text.Json.JsonValueKind.Null);
    }

    [Fact]
    public async Task SignIn_IdTokenMatchesAudience_Succeeds()
    {
        _issuer.Audience = "the issuer's own API";
        await using var host = await StartServerAsync(new() { ["AUDIENCE"] = "cavra-console" });
        (await SignInAsync(host)).ShouldBe("/");
    }

    [Fact]
    public async Task SignOut_EndsBrowserSessionAndReturnsIssuerSignOutUrl()
    {
        var (host, signOuts) = (fixture.Host, _issuer.SignOutCount);
        await SignInAsync(host);

        var response = await new TestApiClient(_browser).SendAsync(HttpMethod.Delete, BuildUrl(host, "/auth/session"), null);
        (await GetBrowserSessionAsync(host))["session"].ValueKind.ShouldBe(System.Text.Json.JsonValueKind.Null);

        var returnUrl = await GetRedirectLocationAsync(host, response["issuer_sign_out"].GetString()!);
        _issuer.SignOutCount.ShouldBe(signOuts + 1);
        (await GetRedirectLocationAsync(host, returnUrl.AbsoluteUri)).OriginalString.ShouldBe("/");
    }

    [Fact]
    public async Task SessionCookie_IsAcceptedOnlyByServersSharingKey()
    {
        await using var database = await TestDatabase.CreateAsync();
        var keyFile = Path.Combine(_folder, "evidence.key");
        using (var evidenceKey = System.Security.Cryptography.ECDsa.Create(System.Security.Cryptography.ECCurve.NamedCurves.nistP256))
            await File.WriteAllTextAsync(keyFile, evidenceKey.ExportPkcs8PrivateKeyPem());
        await using (var first = await StartServerAsync(new() { ["EVIDENCE:KEY"] = keyFile }, database)) await SignInAsync(first);

        // Cookies are not scoped by port, so the second server receives them too. It has its own data directory.
        await using (var second = await StartServerAsync(new() { ["EVIDENCE:KEY"] = keyFile }, database))
            GetToken(await GetBrowserSessionAsync(second)).ShouldNotBeEmpty();

        // The database alone (for example, a backup) is not enough to decrypt a cookie.
        await using var other = await StartServerAsync(null, database);
        (await GetBrowserSessionAsync(other))["session"].ValueKind.ShouldBe(System.Text.Json.JsonValueKind.Null);
        (await SignInAsync(other)).ShouldBe("/");
    }

    private Task<TestApiServer> StartServerAsync(
        Dictionary<string, string?>? extraSettings = null, TestDatabase? database = null, TimeProvider? clock = null) =>
        TestApiServer.StartAsync(CreateSettings(_issuer, extraSettings), database is null ? null : _ => database.OwnerConnectionString, clock);

    private static Dictionary<string, string?> CreateSettings(OidcIssuerStandIn issuer, Dictionary<string, string?>? extraSettings = null) =>
        new(extraSettings ?? [])
        {
            ["JWKS"] = issuer.Address + "/jwks",
            ["ISSUER"] = issuer.Address,
            ["CONSOLE:CLIENT_ID"] = "cavra-console",
        };

    private static string BuildUrl(TestApiServer host, string path) => new Uri(host.Address, path).AbsoluteUri;

    private static string GetToken(TestApiResponse session) => session["session"].GetProperty("token").GetString()!;

    private Task<TestApiResponse> GetBrowserSessionAsync(TestApiServer host) => new TestApiClient(_browser).GetAsync(BuildUrl(host, "/auth/session"));

    // Follows the redirects to the identity provider and back to the callback. Returns the final console location.
    private async Task<string> SignInAsync(TestApiServer host, string path = "/auth/issuer")
    {
        var callbackUrl = await GetRedirectLocationAsync(host, (await GetRedirectLocationAsync(host, path)).AbsoluteUri);
        return (await GetRedirectLocationAsync(host, callbackUrl.AbsoluteUri)).OriginalString;
    }

    private async Task<Uri> GetRedirectLocationAsync(TestApiServer host, string path)
    {
        using var response = await _browser.GetAsync(new Uri(host.Address, path));
        response.StatusCode.ShouldBe(HttpStatusCode.Redirect, await response.Content.ReadAsStringAsync());
        return response.Headers.Location!;
    }

    /// <summary>An identity provider stand-in and a server, shared by tests that need no custom settings.</summary>
    public sealed class IssuerServerFixture : IAsyncLifetime
    {
        internal OidcIssuerStandIn Issuer { get; private set; } = null!;

        internal TestApiServer Host { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Issuer = await OidcIssuerStandIn.StartAsync();
            Host = await TestApiServer.StartAsync(CreateSettings(Issuer));
        }

        public async ValueTask DisposeAsync()
        {
            await Host.DisposeAsync();
            await Issuer.DisposeAsync();
        }
    }

    private sealed class OffsetClock : TimeProvider
    {
        public TimeSpan Offset { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Offset;
    }
}
