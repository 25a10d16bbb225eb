using System.Net.Http.Json;
using Cavra.Actors.ApiHost.Http.SignIn;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.SignIn;

/// <summary>Tests that a browser can sign in to get a token, and that other callers cannot.</summary>
[Collection(ApiCollection.Name)]
public sealed class SignInEndpointsTests(ApiFixture fixture)
{
    private TestApiServer Host => fixture.Host;

    [Fact]
    public async Task SignIn_DevelopmentSubject_SetsCookieScopedToAuthPath()
    {
        using var browser = CreateBrowser();
        var before = await SendSessionRequestAsync(browser, HttpMethod.Get);
        before["session"].ValueKind.ShouldBe(System.Text.Json.JsonValueKind.Null);
        before["ways"].GetProperty("development").EnumerateArray().Select(p => p.GetProperty("name").GetString()).ShouldContain("operator");

        var signedIn = await SendSessionRequestAsync(browser, HttpMethod.Post, new { subject = "operator" });
        signedIn.Status.ShouldBe(200, signedIn.Text);
        signedIn.Headers["Cache-Control"].ShouldBe("no-store");
        var cookie = signedIn.Headers["Set-Cookie"];
        foreach (var part in new[] { "path=/auth", "samesite=strict", "httponly" }) cookie.ShouldContain(part, Case.Insensitive);
        var token = signedIn["session"].GetProperty("token").GetString()!;
        cookie.ShouldNotContain(token[..40]);

        (await Host.CreateClient(token).GetAsync("/api/v1/executions")).Status.ShouldBe(200);
        (await SendSessionRequestAsync(browser, HttpMethod.Get))["session"].GetProperty("subject").GetString().ShouldBe("operator");
        (await SendSessionRequestAsync(browser, HttpMethod.Delete)).Status.ShouldBe(200);
        (await SendSessionRequestAsync(browser, HttpMethod.Get))["session"].ValueKind.ShouldBe(System.Text.Json.JsonValueKind.Null);
    }

    [Fact]
    public async Task ApiRequest_CookieWithoutToken_Returns401()
    {
        using var browser = CreateBrowser();
        var cookie = (await SendSessionRequestAsync(browser, HttpMethod.Post, new { subject = "admin" })).Headers["Set-Cookie"].Split(';')[0];
        (await Host.CreateClient(null).GetAsync("/api/v1/executions", ("Cookie", cookie))).ShouldBeProblem(401, "unauthorized");
    }

    [Fact]
    public async Task SignIn_WithToken_AcceptsOnlyValidIssuerToken()
    {
        using var browser = CreateBrowser();
        (await SendSessionRequestAsync(browser, HttpMethod.Post, new { token = "eyJhbGciOiJub25lIn0.e30." })).ShouldBeProblem(401, "unauthorized");
        (await SendSessionRequestAsync(browser, HttpMethod.Post, new { subject = "nobody" })).ShouldBeProblem(401, "unauthorized");
        (await SendSessionRequestAsync(browser, HttpMethod.Post, new { })).ShouldHaveFieldError("token");
        var longGroups = Enumerable.Range(0, 60).Select(n => $"group-{n}-{new string('x', 60)}").ToArray();
        var signedIn = await SendSessionRequestAsync(browser, HttpMethod.Post, new { token = Host.CreateToken("many", "groups", ["viewer", .. longGroups]) });
        signedIn.Status.ShouldBe(200, signedIn.Text);
        // This session exceeds the browser's size limit for a single cookie.
        (await SendSessionRequestAsync(browser, HttpMethod.Get))["session"].GetProperty("roles").GetArrayLength().ShouldBe(61);
    }

    [Theory]
    [InlineData("Sec-Fetch-Site", "cross-site")]
    [InlineData("Sec-Fetch-Site", "same-site")]
    [InlineData("Origin", "https://evil.example")]
    public async Task SessionEndpoint_CrossOriginRequest_Returns403(string header, string value)
    {
        using var browser = CreateBrowser();
        (await SendSessionRequestAsync(browser, HttpMethod.Post, new { subject = "admin" }, (header, value))).ShouldBeProblem(403, "forbidden");
        (await SendSessionRequestAsync(browser, HttpMethod.Get, null, (header, value))).ShouldBeProblem(403, "forbidden");
    }

    [Fact]
    public async Task SessionEndpoint_DnsRebinding_OffersNoDevelopmentIdentity()
    {
        using var browser = CreateBrowser();
        (await SendSessionRequestAsync(browser, HttpMethod.Get, null, ("Host", "rebound.example")))["ways"].GetProperty("development").GetArrayLength().ShouldBe(0);
        (await SendSessionRequestAsync(browser, HttpMethod.Post, new { subject = "admin" }, ("Host", "rebound.example"))).ShouldBeProblem(403, "forbidden");
    }

    [Fact]
    public async Task IssuerRedirect_NoIssuerConfigured_Returns404() => (await Host.CreateClient(null).GetAsync("/auth/issuer")).ShouldBeProblem(404, "not_found");

    [Fact]
    public async Task CliLogin_DevelopmentInstance_Returns404WithExplanation()
    {
        var response = await Host.CreateClient(null).GetAsync("/auth/cli");

        response.ShouldBeProblem(404, "not_found");
        // The CLI recognizes this phrase.
        response.Text.ShouldContain("development instance");
    }

    [Fact]
    public async Task LoopbackPeerResolver_LocalConnection_IdentifiesUser()
    {
        using var listener = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
        listener.Start();
        using var client = new System.Net.Sockets.TcpClient();
        await client.ConnectAsync((System.Net.IPEndPoint)listener.LocalEndpoint);
        using var accepted = await listener.AcceptTcpClientAsync();
        var (local, remote) = ((System.Net.IPEndPoint)accepted.Client.LocalEndPoint!, (System.Net.IPEndPoint)accepted.Client.RemoteEndPoint!);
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

    private HttpClient CreateBrowser() =>
        new(new SocketsHttpHandler { CookieContainer = new(), AllowAutoRedirect = false }) { BaseAddress = Host.Address };

    private static Task<TestApiResponse> SendSessionRequestAsync(
        HttpClient browser, HttpMethod method, object? body = null, params (string, string)[] headers) =>
        new TestApiClient(browser).SendAsync(method, "/auth/session", body is null ? null : JsonContent.Create(body), headers);
}
