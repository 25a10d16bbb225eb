using System.Net;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;
using Microsoft.AspNetCore.WebUtilities;

namespace Cavra.Actors.ApiHost.Tests.SignIn;

/// <summary>Tests sign-in through an external identity provider by following redirects as a browser does.</summary>
[Trait("Tier", "Slow")]
public sealed class IssuerSignInTests(IssuerSignInTests.UsualHost usual) : IClassFixture<IssuerSignInTests.UsualHost>, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-issuer-").FullName;
    private readonly HttpClient _browser = new(new SocketsHttpHandler { CookieContainer = new(), AllowAutoRedirect = false });
    private readonly IssuerStandIn _issuer = usual.Issuer;

    public void Dispose()
    {
        _browser.Dispose();
        Directory.Delete(_folder, recursive: true);
        // Reset the shared identity provider for the next test.
        (_issuer.Secret, _issuer.TakesSecretInForm, _issuer.Audience) = (null, false, "cavra");
        (_issuer.ClockAhead, _issuer.AccessTokenLasts, _issuer.IsAway) = (TimeSpan.Zero, TimeSpan.FromMinutes(5), false);
    }

    [Fact]
    public async Task CodeFlow_WithPkce_EndsWithATokenInMemory_AndNoneInAnyAddress()
    {
        var host = usual.Host;

        var away = await Follow(host, "/auth/issuer?return=/executions/4");
        var asked = QueryHelpers.ParseQuery(away.Query);
        away.GetLeftPart(UriPartial.Path).ShouldBe(_issuer.Address + "/authorize");
        asked["redirect_uri"].ToString().ShouldBe(new Uri(host.Address, "/auth/callback").AbsoluteUri);
        asked["code_challenge_method"].ToString().ShouldBe("S256");

        // A callback with a different `state` value belongs to another browser, so its code is rejected.
        (await Follow(host, "/auth/callback?code=good-code&state=other")).OriginalString.ShouldBe("/?sign_in=refused");
        (await Follow(host, "/auth/callback?error=access_denied&state=" + asked["state"])).OriginalString.ShouldBe("/?sign_in=refused");
        (await SignIn(host, "/auth/issuer?return=//evil.example")).ShouldBe("/");
        (await SignIn(host, "/auth/issuer?return=/executions/4")).ShouldBe("/executions/4");

        var session = await Session(host);
        session["session"].GetProperty("subject").GetString().ShouldBe("otto");
        session["session"].GetProperty("expires_in").GetInt32().ShouldBeInRange(200, 300);
        session["ways"].GetProperty("development").GetArrayLength().ShouldBe(0);
        (await new ApiClient(_browser).Post(At(host, "/auth/session"), new { subject = "admin" })).ShouldBeProblem(403, "forbidden");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task AnIssuerThatAsksForASecret_GetsItInTheWayItTakes_AndTheNextOneAfterARotation(bool inForm)
    {
        (_issuer.Secret, _issuer.TakesSecretInForm) = ("planted secret+1", inForm);
        var file = Path.Combine(_folder, "secret");
        await File.WriteAllTextAsync(file, _issuer.Secret + "\n");
        await using var host = await StartHost(new() { ["CONSOLE:CLIENT_SECRET_FILE"] = file });
        (await SignIn(host)).ShouldBe("/");

        _issuer.Secret = "the next one";
        (await SignIn(host)).ShouldBe("/?sign_in=issuer_unavailable");
        await File.WriteAllTextAsync(file, _issuer.Secret);
        (await SignIn(host)).ShouldBe("/");
    }

    [Fact]
    public async Task AccessTokensOfSeconds_AreRenewed_UntilTheIssuerEndsTheSession()
    {
        _issuer.AccessTokenLasts = TimeSpan.FromSeconds(50);
        var (host, renewals) = (usual.Host, _issuer.Renewals);
        await SignIn(host);
        var first = Token(await Session(host));
        var second = Token(await Session(host));
        second.ShouldNotBe(first);
        _issuer.Renewals.ShouldBe(renewals + 2);

        // The current token stays valid until it expires, even if the identity provider refuses to renew it.
        _issuer.EndSessions();
        Token(await Session(host)).ShouldBe(second);
    }

    [Fact]
    public async Task AnExpiredToken_IssuerAway_ThePersonIsKept_AndIsBackWithTheIssuer()
    {
        var clock = new LaterClock();
        await using var host = await StartHost(clock: clock);
        await SignIn(host);
        // Simulate a laptop that was asleep for an hour.
        clock.Ahead = _issuer.ClockAhead = TimeSpan.FromHours(1);
        _issuer.IsAway = true;

        var away = await Session(host);
        (away["session"].ValueKind, away["issuer_away"].GetBoolean()).ShouldBe((System.Text.Json.JsonValueKind.Null, true));

        _issuer.IsAway = false;
        Token(await Session(host)).ShouldNotBeEmpty();

        // The refresh token has expired, so the user must sign in again instead of waiting for the identity provider.
        clock.Ahead = _issuer.ClockAhead = TimeSpan.FromHours(2);
        _issuer.EndSessions();
        var over = await Session(host);
        (over["session"].ValueKind, over["issuer_away"].GetBoolean()).ShouldBe((System.Text.Json.JsonValueKind.Null, false));
    }

    [Fact]
    public async Task IssuerAwayAtTheFirstSignIn_SaysSo_AndTheNextTryWorks()
    {
        await using var host = await StartHost();
        _issuer.IsAway = true;
        (await Follow(host, "/auth/issuer")).OriginalString.ShouldBe("/?sign_in=issuer_unavailable");
        _issuer.IsAway = false;
        (await SignIn(host)).ShouldBe("/");
    }

    [Theory]
    [InlineData(-60)]
    [InlineData(4)]
    [InlineData(30)]
    public async Task AClockThatIsALittleOff_LetsPeopleIn(int aheadSeconds)
    {
        _issuer.ClockAhead = TimeSpan.FromSeconds(aheadSeconds);
        var host = usual.Host;
        (await SignIn(host)).ShouldBe("/");
        Token(await Session(host)).ShouldNotBeEmpty();
    }

    [Fact]
    public async Task ATokenForAnotherApi_IsRefusedWithItsOwnCode()
    {
        _issuer.Audience = "another";
        var host = usual.Host;
        (await SignIn(host)).ShouldBe("/?sign_in=token_refused");
        (await Session(host))["session"].ValueKind.ShouldBe(System.Text.Json.JsonValueKind.Null);
    }

    [Fact]
    public async Task AnIdToken_CountsWhereTheApiIsItsAudience()
    {
        _issuer.Audience = "the issuer's own API";
        await using var host = await StartHost(new() { ["AUDIENCE"] = "cavra-console" });
        (await SignIn(host)).ShouldBe("/");
    }

    [Fact]
    public async Task SigningOut_EndsTheBrowsersSession_AndSaysWhereTheIssuersEnds()
    {
        var (host, signOuts) = (usual.Host, _issuer.SignOuts);
        await SignIn(host);

        var answer = await new ApiClient(_browser).Send(HttpMethod.Delete, At(host, "/auth/session"), null);
        (await Session(host))["session"].ValueKind.ShouldBe(System.Text.Json.JsonValueKind.Null);

        var back = await Follow(host, answer["issuer_sign_out"].GetString()!);
        _issuer.SignOuts.ShouldBe(signOuts + 1);
        (await Follow(host, back.AbsoluteUri)).OriginalString.ShouldBe("/");
    }

    [Fact]
    public async Task HostsOfOneInstallation_KnowEachOthersBrowsers()
    {
        await using var database = await TestDatabase.CreateAsync();
        var key = Path.Combine(_folder, "evidence.key");
        using (var evidence = System.Security.Cryptography.ECDsa.Create(System.Security.Cryptography.ECCurve.NamedCurves.nistP256))
            await File.WriteAllTextAsync(key, evidence.ExportPkcs8PrivateKeyPem());
        await using (var first = await StartHost(new() { ["EVIDENCE:KEY"] = key }, database)) await SignIn(first);

        // Cookies are not scoped by port, so the second server receives them too. It has its own data directory.
        await using (var second = await StartHost(new() { ["EVIDENCE:KEY"] = key }, database)) Token(await Session(second)).ShouldNotBeEmpty();

        // The database alone (for example, a backup) is not enough to decrypt a cookie.
        await using var other = await StartHost(null, database);
        (await Session(other))["session"].ValueKind.ShouldBe(System.Text.Json.JsonValueKind.Null);
        (await SignIn(other)).ShouldBe("/");
    }

    private Task<TestHost> StartHost(Dictionary<string, string?>? more = null, TestDatabase? database = null, TimeProvider? clock = null) =>
        TestHost.Start(SettingsFor(_issuer, more), database is null ? null : _ => database.OwnerConnectionString, clock);

    private static Dictionary<string, string?> SettingsFor(IssuerStandIn issuer, Dictionary<string, string?>? more = null) => new(more ?? [])
    {
        ["JWKS"] = issuer.Address + "/jwks",
        ["ISSUER"] = issuer.Address,
        ["CONSOLE:CLIENT_ID"] = "cavra-console",
    };

    private static string At(TestHost host, string path) => new Uri(host.Address, path).AbsoluteUri;

    private static string Token(ApiAnswer session) => session["session"].GetProperty("token").GetString()!;

    private Task<ApiAnswer> Session(TestHost host) => new ApiClient(_browser).Get(At(host, "/auth/session"));

    // Follows the redirects to the identity provider and back to the callback. Returns the final console location.
    private async Task<string> SignIn(TestHost host, string path = "/auth/issuer")
    {
        var back = await Follow(host, (await Follow(host, path)).AbsoluteUri);
        return (await Follow(host, back.AbsoluteUri)).OriginalString;
    }

    private async Task<Uri> Follow(TestHost host, string path)
    {
        using var answer = await _browser.GetAsync(new Uri(host.Address, path));
        answer.StatusCode.ShouldBe(HttpStatusCode.Redirect, await answer.Content.ReadAsStringAsync());
        return answer.Headers.Location!;
    }

    /// <summary>An identity provider stand-in and a server, shared by tests that need no custom settings.</summary>
    public sealed class UsualHost : IAsyncLifetime
    {
        internal IssuerStandIn Issuer { get; private set; } = null!;

        internal TestHost Host { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Issuer = await IssuerStandIn.Start();
            Host = await TestHost.Start(SettingsFor(Issuer));
        }

        public async ValueTask DisposeAsync()
        {
            await Host.DisposeAsync();
            await Issuer.DisposeAsync();
        }
    }

    private sealed class LaterClock : TimeProvider
    {
        public TimeSpan Ahead { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Ahead;
    }
}
