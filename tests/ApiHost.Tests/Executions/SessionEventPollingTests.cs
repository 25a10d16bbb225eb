using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Executions;

[Collection(ApiCollection.Name)]
public sealed class SessionEventPollingTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/executions";

    [Fact]
    public async Task I03_GetEvents_PagedOrUnpaged_ReturnsConsecutiveIds()
    {
        var (tenant, id) = await CreateCanceledSessionAsync();
        var all = await tenant.Viewer.GetAsync($"{BasePath}/{id}/events");
        var ids = all["events"].EnumerateArray().Select(e => e.GetProperty("event_id").GetInt64()).ToList();
        ids.ShouldBe(Enumerable.Range(1, ids.Count).Select(i => (long)i));
        all["end"].GetBoolean().ShouldBeTrue();
        all["next"].GetInt64().ShouldBe(ids[^1]);
        all["last_event_seq"].GetInt64().ShouldBe(ids[^1]);
        var first = all["events"][0];
        foreach (var field in new[] { "event", "event_id", "session_id", "step_number", "timestamp", "payload", "meta" })
            first.TryGetProperty(field, out _).ShouldBeTrue(field);
        foreach (var field in new[] { "worker_id", "environment", "sandbox_profile", "tenant_id", "trace_id", "actor" })
            first.GetProperty("meta").TryGetProperty(field, out _).ShouldBeTrue(field);
        first.GetProperty("event").GetString().ShouldBe("session.created");
        var paged = new List<long>();
        long since = 0;
        while (true)
        {
            var page = await tenant.Viewer.GetAsync($"{BasePath}/{id}/events?since={since}&limit=2");
            paged.AddRange(page["events"].EnumerateArray().Select(e => e.GetProperty("event_id").GetInt64()));
            since = page["next"].GetInt64();
            if (page["end"].GetBoolean()) break;
        }

        paged.ShouldBe(ids);
    }

    [Fact]
    public async Task A09_GetEvents_InvalidOrFutureParameters_Returns400OrEmptyPage()
    {
        var (tenant, id) = await CreateCanceledSessionAsync();
        foreach (var query in new[] { "since=-1", "since=x", "since=1.5", "since=99999999999999999999" })
            (await tenant.Viewer.GetAsync($"{BasePath}/{id}/events?{query}")).ShouldHaveFieldError("since");
        foreach (var query in new[] { "limit=0", "limit=1001", "limit=x" })
            (await tenant.Viewer.GetAsync($"{BasePath}/{id}/events?{query}")).ShouldHaveFieldError("limit");
        foreach (var query in new[] { "wait=-1", "wait=26", "wait=x" })
            (await tenant.Viewer.GetAsync($"{BasePath}/{id}/events?{query}")).ShouldHaveFieldError("wait");
        var pastEnd = await tenant.Viewer.GetAsync($"{BasePath}/{id}/events?since=5000&wait=1");
        pastEnd.Status.ShouldBe(200);
        pastEnd["events"].GetArrayLength().ShouldBe(0);
        pastEnd["next"].GetInt64().ShouldBe(5000);
    }

    [Fact]
    public async Task GetEvents_LongPoll_ReturnsWhenEventArrives()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        var lastEventId = (await tenant.Viewer.GetAsync($"{BasePath}/{id}/events"))["next"].GetInt64();
        var waiting = tenant.Viewer.GetAsync($"{BasePath}/{id}/events?since={lastEventId}&wait=25");
        waiting.IsCompleted.ShouldBeFalse();
        await tenant.Operator.PostAsync($"{BasePath}/{id}/cancel", new { reason = "r" });
        var response = await waiting.WaitAsync(TimeSpan.FromSeconds(20));
        response["events"].GetArrayLength().ShouldBeGreaterThan(0);
        response["events"][0].GetProperty("event_id").GetInt64().ShouldBe(lastEventId + 1);
    }

    [Fact]
    public async Task A09_GetEvents_DuringConcurrentWrites_NeverSkipsEvent()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(command);
        var writing = Task.Run(async () =>
        {
            for (var i = 0; i < 20; i++)
                await worker.SendFramesAsync([.. Enumerable.Range((i * 50) + 1, 50).Select(s => TestWorker.CreateOutputFrame(command, s, $"line {s}\n"))]);
            await worker.SendStepResultAsync(command, lastStreamSeq: 1000);
        });
        long since = 0;
        while (true)
        {
            var page = await tenant.Viewer.GetAsync($"{BasePath}/{id}/events?since={since}&limit=37&wait=5");
            foreach (var item in page["events"].EnumerateArray()) item.GetProperty("event_id").GetInt64().ShouldBe(++since);
            if (page["end"].GetBoolean()) break;
        }

        await writing;
        since.ShouldBeGreaterThan(1000);
    }

    private async Task<(TestTenant Tenant, long Id)> CreateCanceledSessionAsync()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        await tenant.Operator.PostAsync($"{BasePath}/{id}/cancel", new { reason = "r" });
        return (tenant, id);
    }
}
