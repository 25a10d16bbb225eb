using System.Net.Http.Headers;
using System.Net.WebSockets;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ApiHost.Tests.Http;

/// <summary>Tests the API behind a TLS-terminating proxy, as in production.</summary>
[Trait("Tier", "Slow")]
public sealed class BehindProxyTests(BehindProxyTests.ProxiedHost given) : IClassFixture<BehindProxyTests.ProxiedHost>
{
    private readonly TestHost _host = given.Host;
    private readonly NginxServer _nginx = given.Nginx;

    [Fact]
    public async Task ACredentialIsPut_OverTheProxysTls_IsStored_AndTheAuditLogNamesTheClient()
    {
        using var http = _nginx.Client(from: "127.0.0.77");
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", _host.Token("ann", "acme", "admin"));

        // An address that the client itself supplies must be ignored.
        (await Put(new ApiClient(http), ("X-Forwarded-For", "203.0.113.9"))).Status.ShouldBe(201);

        var audit = await _host.Client(_host.Token("audit", "acme", "auditor")).Get("/api/v1/audit?limit=10");
        audit["items"].EnumerateArray().Single(a => a.GetProperty("action").GetString() == "credential.put").GetProperty("ip").GetString().ShouldBe(
            "127.0.0.77");
    }

    [Theory]
    [InlineData("http", 403)]
    [InlineData("https", 201)]
    public async Task ATrustedProxy_SaysWhetherTheClientCameOverTls(string scheme, int status) =>
        (await Put(_host.Client(_host.Token("ann", "scheme-" + scheme, "admin")), ("X-Forwarded-For", "203.0.113.9"),
            ("X-Forwarded-Proto", scheme))).Status.ShouldBe(status);

    [Fact]
    public async Task TheEventStream_PassesTheProxy_FromTheConsolesOwnPage()
    {
        using var http = _nginx.Client();
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", "Bearer " + _host.Token("ann", "acme", "viewer"));
        socket.Options.SetRequestHeader("Origin", "https://" + NginxServer.Name);

        await socket.ConnectAsync(new Uri($"wss://{NginxServer.Name}/ws/executions/1"), http, CancellationToken.None);

        var end = await socket.ReceiveAsync(new byte[1024].AsMemory(), CancellationToken.None);
        (end.MessageType, socket.CloseStatus).ShouldBe((WebSocketMessageType.Close, (WebSocketCloseStatus)4404));
    }

    [Fact]
    public async Task TheProxyChangesTheHost_ThePublicAddress_StillCountsAsOwn()
    {
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", "Bearer " + _host.Token("ann", "acme", "viewer"));
        socket.Options.SetRequestHeader("Origin", "https://" + NginxServer.Name);

        await socket.ConnectAsync(new UriBuilder(new Uri(_host.Address, "/ws/executions/1")) { Scheme = "ws" }.Uri, CancellationToken.None);

        socket.State.ShouldBe(WebSocketState.Open);
    }

    [Theory]
    [InlineData("/healthz")]
    [InlineData("/readyz")]
    public async Task AMonitorAsksWithHead_HealthPaths_AnswerWithoutABody(string path)
    {
        using var http = _nginx.Client();

        using var answer = await http.SendAsync(new HttpRequestMessage(HttpMethod.Head, path));

        ((int)answer.StatusCode).ShouldBe(200);
        (await answer.Content.ReadAsByteArrayAsync()).ShouldBeEmpty();
    }

    private static Task<ApiAnswer> Put(ApiClient client, params (string, string)[] headers)
    {
        var value = new ByteArrayContent(Encoding.UTF8.GetBytes(
            "planted-value"))
        { Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") } };
        return client.Send(HttpMethod.Put, "/api/v1/credentials/cred-a?scope=dev", value, headers);
    }

    /// <summary>A server behind an nginx proxy that it trusts.</summary>
    public sealed class ProxiedHost : IAsyncLifetime
    {
        internal TestHost Host { get; private set; } = null!;

        internal NginxServer Nginx { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Host = await TestHost.Start(new()
            {
                ["API:TRUSTED_PROXIES"] = "127.0.0.1, 10.20.0.0/16",
                ["PUBLIC_URL"] = "https://" + NginxServer.Name,
            });
            Nginx = await NginxServer.Start(Host.Address);
        }

        public async ValueTask DisposeAsync()
        {
            await Nginx.DisposeAsync();
            await Host.DisposeAsync();
        }
    }
}
