using System.Net.Http.Headers;
using System.Net.WebSockets;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ApiHost.Tests.Http;

/// <summary>Tests the API behind a TLS-terminating proxy, as in production.</summary>
[Trait("Tier", "Slow")]
public sealed class ReverseProxyTests(ReverseProxyTests.ProxiedServerFixture fixture) : IClassFixture<ReverseProxyTests.ProxiedServerFixture>
{
    private readonly TestApiServer _host = fixture.Host;
    private readonly NginxServer _nginx = fixture.Nginx;

    [Fact]
    public async Task PutCredential_ThroughTlsProxy_SucceedsAndAuditsClientIp()
    {
        using var http = _nginx.CreateClient(sourceAddress: "127.0.0.77");
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", _host.CreateToken("ann", "acme", "admin"));

        // An address that the client itself supplies must be ignored.
        (await PutCredentialAsync(new TestApiClient(http), ("X-Forwarded-For", "203.0.113.9"))).Status.ShouldBe(201);

        var audit = await _host.CreateClient(_host.CreateToken("audit", "acme", "auditor")).GetAsync("/api/v1/audit?limit=10");
        audit["items"].EnumerateArray().Single(a => a.GetProperty("action").GetString() == "credential.put").GetProperty("ip").GetString().ShouldBe(
            "127.0.0.77");
    }

    [Theory]
    [InlineData("http", 403)]
    [InlineData("https", 201)]
    public async Task PutCredential_FromTrustedProxy_HonorsForwardedProto(string scheme, int status) =>
        (await PutCredentialAsync(_host.CreateClient(_host.CreateToken("ann", "scheme-" + scheme, "admin")), ("X-Forwarded-For", "203.0.113.9"),
            ("X-Forwarded-Proto", scheme))).Status.ShouldBe(status);

    [Fact]
    public async Task EventSocket_ThroughProxyFromConsoleOrigin_ReachesServer()
    {
        using var http = _nginx.CreateClient();
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", "Bearer " + _host.CreateToken("ann", "acme", "viewer"));
        socket.Options.SetRequestHeader("Origin", "https://" + NginxServer.PublicHostName);

        await socket.ConnectAsync(new Uri($"wss://{NginxServer.PublicHostName}/ws/executions/1"), http, CancellationToken.None);

        var received = await socket.ReceiveAsync(new byte[1024].AsMemory(), CancellationToken.None);
        (received.MessageType, socket.CloseStatus).ShouldBe((WebSocketMessageType.Close, (WebSocketCloseStatus)4404));
    }

    [Fact]
    public async Task EventSocket_HostHeaderRewritten_AcceptsPublicUrlAsOrigin()
    {
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", "Bearer " + _host.CreateToken("ann", "acme", "viewer"));
        socket.Options.SetRequestHeader("Origin", "https://" + NginxServer.PublicHostName);

        await socket.ConnectAsync(new UriBuilder(new Uri(_host.Address, "/ws/executions/1")) { Scheme = "ws" }.Uri, CancellationToken.None);

        socket.State.ShouldBe(WebSocketState.Open);
    }

    [Theory]
    [InlineData("/healthz")]
    [InlineData("/readyz")]
    public async Task HealthEndpoints_HeadRequest_Return200WithoutBody(string path)
    {
        using var http = _nginx.CreateClient();

        using var response = await http.SendAsync(new HttpRequestMessage(HttpMethod.Head, path));

        ((int)response.StatusCode).ShouldBe(200);
        (await response.Content.ReadAsByteArrayAsync()).ShouldBeEmpty();
    }

    private static Task<TestApiResponse> PutCredentialAsync(TestApiClient client, params (string, string)[] headers)
    {
        var value = new ByteArrayContent(Encoding.UTF8.GetBytes(
            "planted-value"))
        { Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") } };
        return client.SendAsync(HttpMethod.Put, "/api/v1/credentials/cred-a?scope=dev", value, headers);
    }

    /// <summary>A server behind an nginx proxy that it trusts.</summary>
    public sealed class ProxiedServerFixture : IAsyncLifetime
    {
        internal TestApiServer Host { get; private set; } = null!;

        internal NginxServer Nginx { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Host = await TestApiServer.StartAsync(new()
            {
                ["API:TRUSTED_PROXIES"] = "127.0.0.1, 10.20.0.0/16",
                ["PUBLIC_URL"] = "https://" + NginxServer.PublicHostName,
            });
            Nginx = await NginxServer.StartAsync(Host.Address);
        }

        public async ValueTask DisposeAsync()
        {
            await Nginx.DisposeAsync();
            await Host.DisposeAsync();
        }
    }
}
