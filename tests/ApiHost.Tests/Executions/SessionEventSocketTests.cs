using System.Net.WebSockets;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Installation.Keys;

namespace Cavra.Actors.ApiHost.Tests.Executions;

[Collection(ApiCollection.Name)]
public sealed class SessionEventSocketTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/executions";

    [Fact]
    public async Task I03_EventSocket_ReplayThenLiveEvents_ClosesAfterFinalEvent()
    {
        var (tenant, id) = await CreateQueuedSessionAsync();
        using var reader = await EventSocketClient.ConnectAsync(fixture.Host, id, tenant.Viewer.Token);
        (await reader.ReadNextEventAsync())!.Value.GetProperty("event").GetString().ShouldBe("session.created");
        await tenant.Operator.PostAsync($"{BasePath}/{id}/cancel", new { reason = "r" });
        var rest = await reader.ReadRemainingEventIdsAsync();
        rest.ShouldBe(Enumerable.Range(2, rest.Count).Select(i => (long)i));
        reader.CloseCode.ShouldBe(1000);
    }

    [Fact]
    public async Task I03_EventSocket_ManyEventsWithReconnects_HasNoGapsOrDuplicates()
    {
        const int outputs = 10_000;
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(command);
        var writing = Task.Run(async () =>
        {
            for (var i = 0; i < outputs / 100; i++)
                await worker.SendFramesAsync([.. Enumerable.Range((i * 100) + 1, 100).Select(s => TestWorker.CreateOutputFrame(command, s, $"line {s}\n"))]);
            await worker.SendStepResultAsync(command, lastStreamSeq: outputs);
        });
        var token = tenant.Viewer.Token;
        long lastEventId = 0;
        var reconnects = 0;
        while (true)
        {
            using var reader = await EventSocketClient.ConnectAsync(fixture.Host, id, token, lastEventId);
            var reconnectAt = lastEventId + 997;
            while (lastEventId < reconnectAt && await reader.ReadNextEventAsync() is { } item)
            {
                item.GetProperty("event").GetString().ShouldNotBe("stream.gap");
                item.GetProperty("event_id").GetInt64().ShouldBe(++lastEventId);
            }

            if (reader.CloseCode == 1000) break;
            reconnects++;
            reader.Socket.Abort();
        }

        await writing;
        lastEventId.ShouldBeGreaterThan(outputs);
        reconnects.ShouldBeGreaterThanOrEqualTo(10);
    }

    [Fact]
    public async Task EventSocket_ManyClientsOfOneSession_ReceiveSameEvents()
    {
        var (tenant, id) = await CreateQueuedSessionAsync();
        var token = tenant.Viewer.Token;
        var readers = await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => EventSocketClient.ConnectAsync(fixture.Host, id, token)));
        await tenant.Operator.PostAsync($"{BasePath}/{id}/cancel", new { reason = "r" });
        var seen = await Task.WhenAll(readers.Select(r => r.ReadRemainingEventIdsAsync()));
        foreach (var ids in seen) ids.ShouldBe(Enumerable.Range(1, seen[0].Count).Select(i => (long)i));
        foreach (var reader in readers) reader.Dispose();
    }

    [Theory]
    [InlineData(WebSocketCloseStatus.NormalClosure)]
    [InlineData((WebSocketCloseStatus)4000)]
    public async Task EventSocket_ClientCloses_EchoesCloseCode(WebSocketCloseStatus code)
    {
        var (tenant, id) = await CreateQueuedSessionAsync();
        using var reader = await EventSocketClient.ConnectAsync(fixture.Host, id, tenant.Viewer.Token);
        (await reader.ReadNextEventAsync()).ShouldNotBeNull();
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));

        await reader.Socket.CloseAsync(code, "enough", timeout.Token);

        (reader.Socket.State, reader.Socket.CloseStatus).ShouldBe((WebSocketState.Closed, code));
    }

    [Fact]
    public async Task EventSocket_ResumeAfterFinalEvent_ClosesWith1000()
    {
        var (tenant, id) = await CreateQueuedSessionAsync();
        await tenant.Operator.PostAsync($"{BasePath}/{id}/cancel", new { reason = "r" });
        var last = (await tenant.Viewer.GetAsync($"{BasePath}/{id}"))["last_event_seq"].GetInt64();
        using var reader = await EventSocketClient.ConnectAsync(fixture.Host, id, tenant.Viewer.Token, last);
        (await reader.ReadNextEventAsync()).ShouldBeNull();
        reader.CloseCode.ShouldBe(1000);
    }

    [Fact]
    public async Task EventSocket_LastEventIdInHeaderAndQuery_PrefersHeader()
    {
        var (tenant, id) = await CreateQueuedSessionAsync();
        using var both = await EventSocketClient.ConnectAsync(fixture.Host, id, tenant.Viewer.Token, 1, query: "last_event_id=0");
        (await both.ReadNextEventAsync())!.Value.GetProperty("event_id").GetInt64().ShouldBe(2);
        using var query = await EventSocketClient.ConnectAsync(fixture.Host, id, tenant.Viewer.Token, query: "last_event_id=1");
        (await query.ReadNextEventAsync())!.Value.GetProperty("event_id").GetInt64().ShouldBe(2);
    }

    [Theory]
    [InlineData("x")]
    [InlineData("-1")]
    [InlineData("1.5")]
    [InlineData("100000")]
    [InlineData("99999999999999999999")]
    public async Task A09_EventSocket_InvalidOrFutureLastEventId_ClosesWith4400(string lastEventId)
    {
        var (tenant, id) = await CreateQueuedSessionAsync();
        using var reader = await EventSocketClient.ConnectAsync(fixture.Host, id, tenant.Viewer.Token, query: "last_event_id=" + lastEventId);
        (await reader.ReadNextEventAsync()).ShouldBeNull();
        reader.CloseCode.ShouldBe(4400);
    }

    [Fact]
    public async Task D04_EventSocket_MissingInvalidOrQueryStringToken_ClosesWith4401()
    {
        var (tenant, id) = await CreateQueuedSessionAsync();
        foreach (
            var (token, query) in new (string?, string)[]
            {
                (null, ""),
                ("nonsense", ""),
                (null, "access_token=" + tenant.Viewer.Token),
                (null, "token=" + tenant.Viewer.Token),
                (tenant.CreateClient("none").Token, ""),
            }
        )
        {
            using var reader = await EventSocketClient.ConnectAsync(fixture.Host, id, token, query: query);
            (await reader.ReadNextEventAsync()).ShouldBeNull();
            reader.CloseCode.ShouldBe(4401);
        }
    }

    [Fact]
    public async Task EventSocket_TokenInSubprotocol_IsAccepted()
    {
        var (tenant, id) = await CreateQueuedSessionAsync();
        using var reader = await EventSocketClient.ConnectAsync(fixture.Host, id, null, configure: o =>
        {
            o.AddSubProtocol("cavra.v1");
            o.AddSubProtocol("bearer." + tenant.Viewer.Token);
        });
        reader.Socket.SubProtocol.ShouldBe("cavra.v1");
        (await reader.ReadNextEventAsync())!.Value.GetProperty("event_id").GetInt64().ShouldBe(1);
    }

    [Theory]
    [InlineData("abc")]
    [InlineData("-1")]
    [InlineData("*")]
    [InlineData("1,2")]
    [InlineData("[1]")]
    [InlineData("0")]
    [InlineData("9223372036854775807")]
    [InlineData("92233720368547758070")]
    public async Task D07_EventSocket_InvalidSessionId_ClosesWith4404(string id)
    {
        using var reader = await EventSocketClient.ConnectAsync(fixture.Host, id, fixture.Host.CreateToken("d07", "d07", "viewer"));
        (await reader.ReadNextEventAsync()).ShouldBeNull();
        reader.CloseCode.ShouldBe(4404);
    }

    [Fact]
    public async Task D07_EventSocket_OtherTenantsSession_ClosesWith4404()
    {
        var (_, id) = await CreateQueuedSessionAsync();
        using var reader = await EventSocketClient.ConnectAsync(fixture.Host, id, fixture.CreateTenant().Viewer.Token);
        (await reader.ReadNextEventAsync()).ShouldBeNull();
        reader.CloseCode.ShouldBe(4404);
    }

    [Theory]
    [InlineData("https://evil.example")]
    [InlineData("null")]
    [InlineData("file://x")]
    [InlineData("http://127.0.0.1:1")]
    public async Task D04_EventSocket_ForeignOrigin_Returns403BeforeUpgrade(string origin)
    {
        var (tenant, id) = await CreateQueuedSessionAsync();
        var refused = await Should.ThrowAsync<WebSocketException>(
            () => EventSocketClient.ConnectAsync(fixture.Host, id, tenant.Viewer.Token, configure: o =>
        {
            o.SetRequestHeader("Origin", origin);
            o.CollectHttpResponseDetails = true;
        }));
        refused.Message.ShouldContain("403");
    }

    [Fact]
    public async Task D04_EventSocket_OwnOrConfiguredOrigin_IsAccepted()
    {
        var (tenant, id) = await CreateQueuedSessionAsync();
        foreach (var origin in new[] { fixture.Host.Address.GetLeftPart(UriPartial.Authority), "https://console.example" })
        {
            using var reader = await EventSocketClient.ConnectAsync(
                fixture.Host, id, tenant.Viewer.Token, configure: o => o.SetRequestHeader("Origin", origin));
            (await reader.ReadNextEventAsync())!.Value.GetProperty("event_id").GetInt64().ShouldBe(1);
        }
    }

    [Fact]
    public async Task D06_EventSocket_TokenExpiresWhileOpen_ClosesWith4401()
    {
        var (tenant, id) = await CreateQueuedSessionAsync();
        var token = fixture.Host.Issuer.CreateToken(
            new DevelopmentTokenRequest
            {
                Subject = "brief",
                Tenant = tenant.Name,
                Roles = ["viewer"],
                ExpiresIn = TimeSpan.FromSeconds(2),
            },
            TimeProvider.System
        );
        using var reader = await EventSocketClient.ConnectAsync(fixture.Host, id, token);
        while (await reader.ReadNextEventAsync() is not null)
        {
            // Drain the session's first events until the socket closes.
        }

        reader.CloseCode.ShouldBe(4401);
    }

    [Fact]
    public async Task D09_EventSocket_ClientMessageOver4KiB_ClosesWith1009()
    {
        var (tenant, id) = await CreateQueuedSessionAsync();
        using var reader = await EventSocketClient.ConnectAsync(fixture.Host, id, tenant.Viewer.Token);
        await reader.Socket.SendAsync(new byte[4096], WebSocketMessageType.Text, true, CancellationToken.None);
        await reader.Socket.SendAsync(Encoding.ASCII.GetBytes("hello"), WebSocketMessageType.Text, true, CancellationToken.None);
        (await reader.ReadNextEventAsync())!.Value.GetProperty("event_id").GetInt64().ShouldBe(1);
        // The limit applies to the whole message, not to each fragment.
        for (var i = 0; i < 5; i++) await reader.Socket.SendAsync(new byte[1000], WebSocketMessageType.Binary, i == 4, CancellationToken.None);
        while (await reader.ReadNextEventAsync() is not null)
        {
            // Drain the events that were already in flight.
        }

        reader.CloseCode.ShouldBe(1009);
    }

    [Fact]
    public async Task EventSocket_NonWebSocketRequest_Returns400() => (await fixture.Host.CreateClient(null).GetAsync("/ws/executions/1")).ShouldBeProblem(400, "validation_failed");

    private async Task<(TestTenant Tenant, long Id)> CreateQueuedSessionAsync()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        return (tenant, await tenant.StartSessionAsync("rb-harmless"));
    }
}
