using System.Buffers.Text;
using System.Security.Cryptography;
using System.Web;
using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Login;

/// <summary>Tests login and refresh against the responses of Entra ID, Dex, Auth0 and Keycloak.</summary>
public sealed class ProviderQuirkTests : IAsyncLifetime
{
    private const string Me = """{"subject":"ann","tenant":"acme","roles":["operator"]}""";
    private const string Expiring = """{"access_token":"access-1","id_token":"id-1","refresh_token":"refresh-1","expires_in":1}""";
    private const string Renewed = """{"access_token":"access-2","refresh_token":"refresh-2","expires_in":3600}""";
    private const string Expired = """{"code":"unauthorized","cause":{"kind":"token_expired","reason":"it expired at noon"}}""";
    private readonly CliTestHarness _cli = new();
    private StandInApi _api = null!;

    private string ContextsPath => Path.Combine(_cli.Folder, "cavra", "contexts.json");

    public async ValueTask InitializeAsync()
    {
        _api = await StandInApi.StartAsync();
        _cli.WithVariable("XDG_CONFIG_HOME", _cli.Folder);
    }

    public async ValueTask DisposeAsync()
    {
        await _api.DisposeAsync();
        _cli.Dispose();
    }

    [Theory]
    [InlineData(400, "invalid_request", "has expired or was revoked")]
    [InlineData(403, "invalid_grant", "has expired or was revoked")]
    [InlineData(429, "too_many_requests", "Try again later")]
    [InlineData(403, "", "Try again later")]
    public async Task Refresh_Refused_EndsLoginUnlessTransient(int status, string error, string message)
    {
        await LogInAsync($$"""{"error":"{{error}}"}""", status);

        (await _cli.RunAsync("whoami")).ShouldBe(1);

        _cli.Error.ShouldContain(message);
    }

    [Fact]
    public async Task Refresh_RefusedAtATerminal_SignsInAndContinues()
    {
        await LogInAsync("""{"error":"invalid_grant"}""", 400);
        _api.AddResponse("POST /token", Renewed);
        using var terminal = new CliTestHarness { IsTerminal = true, CanPrompt = true }.WithVariable("XDG_CONFIG_HOME", _cli.Folder);

        (await terminal.RunAsync("whoami")).ShouldBe(0, terminal.Error);

        terminal.Error.ShouldContain("has expired");
        (await _cli.RunAsync("whoami")).ShouldBe(0, _cli.Error);
    }

    [Fact]
    public async Task Refresh_SendsScope_AndOmitsItIfRefused()
    {
        await LogInAsync("""{"error":"invalid_scope"}""", 400);
        _api.AddResponse("POST /token", Renewed);

        (await _cli.RunAsync("whoami")).ShouldBe(0, _cli.Error);

        _api.Requests.Where(r => r.Path == "/token").Select(r => HttpUtility.ParseQueryString(r.Body)["scope"]).ShouldBe(["openid api", null]);
    }

    [Fact]
    public async Task Refresh_FileCannotBeWritten_DoesNotSpendRefreshToken()
    {
        await LogInAsync(Renewed, 200);
        var obstacle = Directory.CreateDirectory(ContextsPath + ".new");

        (await _cli.RunAsync("whoami")).ShouldBe(1);

        _cli.Error.ShouldContain("Your saved logins are unchanged");
        _api.Requests.ShouldBeEmpty();
        obstacle.Delete();
        (await _cli.RunAsync("whoami")).ShouldBe(0, _cli.Error);
    }

    [Fact]
    public async Task Refresh_WithoutIdToken_KeepsLoginUntilIdTokenExpires()
    {
        _api.AddResponse("GET /api/v1/me", Expired, 401).AddResponse("GET /api/v1/me", Me);
        await LogInAsync(Renewed, 200);
        _api.AddResponse("GET /api/v1/me", Expired, 401);

        (await _cli.RunAsync("whoami")).ShouldBe(0, _cli.Error);
        (await File.ReadAllTextAsync(ContextsPath)).ShouldContain("refresh-2");
        (await _cli.RunAsync("whoami")).ShouldBe(1);

        _cli.Error.ShouldContain("the identity provider returned no ID token");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task DeviceFlow_PkceAdvertisedOrRequired_SendsMatchingVerifier(bool isAdvertised)
    {
        if (!isAdvertised) _api.AddResponse("POST /device", """{"error":"invalid_request"}""", 400);
        AddProvider(_api, isAdvertised ? "\"S256\"" : "").AddResponse("POST /token", Expiring).AddResponse("GET /api/v1/me", Me);

        (await _cli.RunAsync("login", _api.Address)).ShouldBe(0, _cli.Error);

        var verifier = HttpUtility.ParseQueryString(_api.GetSingleRequest("POST", "/token").Body)["code_verifier"].ShouldNotBeNull();
        HttpUtility.ParseQueryString(_api.Requests.Last(r => r.Path == "/device").Body)["code_challenge"]
            .ShouldBe(Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(verifier))));
    }

    [Theory]
    [InlineData(20_000, "synchronize the clocks")]
    [InlineData(30_000, "access token has 30000 characters")]
    public async Task Login_UnusableToken_NamesCause(int length, string message)
    {
        AddProvider(_api).AddResponse("POST /token", $$"""{"access_token":"{{new string('a', length)}}"}""").AddResponse("GET /api/v1/me", Expired, 401);

        (await _cli.RunAsync("login", _api.Address)).ShouldBe(1);

        _cli.Error.ShouldContain(message);
    }

    [Theory]
    [InlineData("[]", 200)]
    [InlineData("<html>", 200)]
    [InlineData("\"down\"", 502)]
    public async Task Refresh_BodyIsNoObject_KeepsLogin(string body, int status)
    {
        await LogInAsync(body, status);

        (await _cli.RunAsync("whoami")).ShouldBe(1);

        _cli.Error.ShouldContain($"HTTP {status}");
        (await File.ReadAllTextAsync(ContextsPath)).ShouldContain("refresh-1");
    }

    internal static StandInApi AddProvider(StandInApi api, string pkceMethods = "") => api
        .AddResponse("GET /auth/cli", $$"""{"issuer":"{{api.Address}}","client_id":"cli","scope":"openid api","redirect_uri":"http://127.0.0.1/"}""")
        .AddResponse("GET /.well-known/openid-configuration", $$"""
            {"issuer":"{{api.Address}}","authorization_endpoint":"{{api.Address}}/authorize","token_endpoint":"{{api.Address}}/token",
             "device_authorization_endpoint":"{{api.Address}}/device","code_challenge_methods_supported":[{{pkceMethods}}]}
            """)
        .AddResponse("POST /device", """{"device_code":"d","user_code":"ABCD","verification_uri":"https://login.example/device"}""");

    private async Task LogInAsync(string refreshResponse, int refreshStatus)
    {
        AddProvider(_api).AddResponse("POST /token", Expiring).AddResponse("POST /token", refreshResponse, refreshStatus)
            .AddResponse("GET /api/v1/me", Me);
        (await _cli.RunAsync("login", _api.Address)).ShouldBe(0, _cli.Error);
        _api.Requests.Clear();
    }
}
