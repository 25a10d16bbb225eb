using System.Net.Http.Json;
using Cavra.Actors.ApiHost.Http.SignIn;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.SignIn;

/// <summary>Tests that a browser can sign in to get a token, and that other callers cannot.</summary>
[Collection(ApiCollection.Name)]
public sealed class SignInTests(ApiFixture fixture)
{
    private TestHost Host => fixture.Host;

    [Fact]
    public async Task DevelopmentSubject_SignsIn_AndIsRememberedByACookieThatOnlySignInIsSent()
    {
        using var browser = Browser();
        var before = await Ask(browser, HttpMethod.Get);
        before["session"].ValueKind.ShouldBe(System.Text.Json.JsonValueKind.Null);
        before["ways"].GetProperty("development").EnumerateArray().Select(p => p.GetProperty("name").GetString()).ShouldContain("operator");

        var signedIn = await Ask(browser, HttpMethod.Post, new { subject = "operator" });
        signedIn.Status.ShouldBe(200, signedIn.Text);
        signedIn.Headers["Cache-Control"].ShouldBe("no-store");
        var cookie = signedIn.Headers["Set-Cookie"];
        foreach (var part in new[] { "path=/auth", "samesite=strict", "httponly" }) cookie.ShouldContain(part, Case.Insensitive);
        var token = signedIn["session"].GetProperty("token").GetString()!;
        cookie.ShouldNotContain(token[..40]);

        (await Host.Client(token).Get("/api/v1/executions")).Status.ShouldBe(200);
        (await Ask(browser, HttpMethod.Get))["session"].GetProperty("subject").GetString().ShouldBe("operator");
        (await Ask(browser, HttpMethod.Delete)).Status.ShouldBe(200);
        (await Ask(browser, HttpMethod.Get))["session"].ValueKind.ShouldBe(System.Text.Json.JsonValueKind.Null);
    }

    [Fact]
    public async Task TheCookieAlone_OpensNothingOfTheApi()
    {
        using var browser = Browser();
        var cookie = (await Ask(browser, HttpMethod.Post, new { subject = "admin" })).Headers["Set-Cookie"].Split(';')[0];
        (await Host.Client(null).Get("/api/v1/executions", ("Cookie", cookie))).ShouldBeProblem(401, "unauthorized");
    }

    [Fact]
    public async Task ATokenOfTheIssuer_SignsIn_AndAnyOtherTextDoesNot()
    {
        using var browser = Browser();
        (await Ask(browser, HttpMethod.Post, new { token = "eyJhbGciOiJub25lIn0.e30." })).ShouldBeProblem(401, "unauthorized");
        (await Ask(browser, HttpMethod.Post, new { subject = "nobody" })).ShouldBeProblem(401, "unauthorized");
        (await Ask(browser, HttpMethod.Post, new { })).ShouldName("token");
        var longGroups = Enumerable.Range(0, 60).Select(n => $"group-{n}-{new string('x', 60)}").ToArray();
        var signedIn = await Ask(browser, HttpMethod.Post, new { token = Host.Token("many", "groups", ["viewer", .. longGroups]) });
        signedIn.Status.ShouldBe(200, signedIn.Text);
        // This session exceeds the browser's size limit for a single cookie.
        (await Ask(browser, HttpMethod.Get))["session"].GetProperty("roles").GetArrayLength().ShouldBe(61);
    }

    [Theory]
    [InlineData("Sec-Fetch-Site", "cross-site")]
    [InlineData("Sec-Fetch-Site", "same-site")]
    [InlineData("Origin", "https://evil.example")]
    public async Task AnotherSitesPage_GetsNothing(string header, string value)
    {
        using var browser = Browser();
        (await Ask(browser, HttpMethod.Post, new { subject = "admin" }, (header, value))).ShouldBeProblem(403, "forbidden");
        (await Ask(browser, HttpMethod.Get, null, (header, value))).ShouldBeProblem(403, "forbidden");
    }

    [Fact]
    public async Task AForeignNameThatResolvesHere_IsOfferedNoDevelopmentIdentity()
    {
        using var browser = Browser();
        (await Ask(browser, HttpMethod.Get, null, ("Host", "rebound.example")))["ways"].GetProperty("development").GetArrayLength().ShouldBe(0);
        (await Ask(browser, HttpMethod.Post, new { subject = "admin" }, ("Host", "rebound.example"))).ShouldBeProblem(403, "forbidden");
    }

    [Fact]
    public async Task WithoutAnIssuer_ThereIsNowhereToGo() => (await Host.Client(null).Get("/auth/issuer")).ShouldBeProblem(404, "not_found");

    [Fact]
    public async Task LocalPeer_KnowsWhoseConnectionItIs()
    {
        using var listener = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
        listener.Start();
        using var client = new System.Net.Sockets.TcpClient();
        await client.ConnectAsync((System.Net.IPEndPoint)listener.LocalEndpoint);
        using var served = await listener.AcceptTcpClientAsync();
        var (local, remote) = ((System.Net.IPEndPoint)served.Client.LocalEndPoint!, (System.Net.IPEndPoint)served.Client.RemoteEndPoint!);
        var connection = new Microsoft.AspNetCore.Http.DefaultHttpContext().Connection;
        (connection.LocalIpAddress, connection.LocalPort, connection.RemoteIpAddress, connection.RemotePort) = (
            local.Address,
            local.Port,
            remote.Address,
            remote.Port
        );
        LoopbackPeerResolver.IsSameUserOrRoot(connection).ShouldBeTrue();
        connection.RemotePort = 1;
        LoopbackPeerResolver.FindPeerUserId(connection).ShouldBeNull();
        LoopbackPeerResolver.IsSameUserOrRoot(connection).ShouldBeFalse();
    }

    private HttpClient Browser() => new(new SocketsHttpHandler { CookieContainer = new(), AllowAutoRedirect = false }) { BaseAddress = Host.Address };

    private static Task<ApiAnswer> Ask(HttpClient browser, HttpMethod method, object? body = null, params (string, string)[] headers) =>
        new ApiClient(browser).Send(method, "/auth/session", body is null ? null : JsonContent.Create(body), headers);
}
