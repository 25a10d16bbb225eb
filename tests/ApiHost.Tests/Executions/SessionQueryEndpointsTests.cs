using Cavra.Actors.ApiHost.Tests.Accounts;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Executions;

[Collection(ApiCollection.Name)]
public sealed class SessionQueryEndpointsTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/executions";

    [Fact]
    public async Task ListSessions_PagingAndFilters_ReturnsMatchesNewestFirst()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var ids = new List<long>();
        for (var i = 0; i < 5; i++) ids.Add(await tenant.StartSessionAsync("rb-harmless", $"INC-{i}"));
        var seen = new List<long>();
        string? cursor = null;
        do
        {
            var page = await tenant.Viewer.GetAsync($"{BasePath}?limit=2{(cursor is null ? "" : "&cursor=" + cursor)}");
            page.Status.ShouldBe(200, page.Text);
            page["items"].GetArrayLength().ShouldBeLessThanOrEqualTo(2);
            seen.AddRange(page["items"].EnumerateArray().Select(s => s.GetProperty("session_id").GetInt64()));
            cursor = page["next_cursor"].GetString();
        }
        while (cursor is not null);
        seen.ShouldBe(Enumerable.Reverse(ids));
        await tenant.Operator.PostAsync($"{BasePath}/{ids[0]}/cancel", new { reason = "r" });
        (await ListSessionIdsAsync(tenant, "state=cancelled")).ShouldBe([ids[0]]);
        (await GetCountsByStateAsync(tenant, "")).ShouldBe(["cancelled 1", "queued 4"], ignoreOrder: true);
        (await GetCountsByStateAsync(tenant, "ticket_id=INC-0")).ShouldBe(["cancelled 1"]);
        (await ListSessionIdsAsync(tenant, "ticket_id=INC-3")).ShouldBe([ids[3]]);
        (await ListSessionIdsAsync(tenant, "environment=prod")).ShouldBeEmpty();
        (await ListSessionIdsAsync(tenant, "requested_by=otto")).Count.ShouldBe(5);
        (await ListSessionIdsAsync(tenant, "requested_by=nobody")).ShouldBeEmpty();
        (await ListSessionIdsAsync(tenant, "worker_id=w-none")).ShouldBeEmpty();
        (await ListSessionIdsAsync(tenant, "since=2100-01-01T00:00:00Z")).ShouldBeEmpty();
        (await ListSessionIdsAsync(tenant, "until=2100-01-01T00:00:00Z")).Count.ShouldBe(5);
        (await ListSessionIdsAsync(tenant, "runbook_id=rb-none")).ShouldBeEmpty();
        (await ListSessionIdsAsync(tenant, "text=inc-3")).ShouldBe([ids[3]]);
        // SQL wildcard characters are matched literally.
        (await ListSessionIdsAsync(tenant, "text=INC_3")).ShouldBeEmpty();
        (await ListSessionIdsAsync(tenant, "text=%25")).ShouldBeEmpty();
        (await ListSessionIdsAsync(tenant, "source=schedule")).ShouldBeEmpty();
        (await ListSessionIdsAsync(tenant, "source=person")).Count.ShouldBe(5);
    }

    [Fact]
    public async Task GetHistogram_MixedSessions_CountsByIntervalAndResult()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var cancelled = await tenant.StartSessionAsync("rb-harmless", "INC-0");
        await tenant.StartSessionAsync("rb-harmless", "INC-1");
        await tenant.Operator.PostAsync($"{BasePath}/{cancelled}/cancel", new { reason = "r" });

        var all = await tenant.Viewer.GetAsync($"{BasePath}/histogram?interval=86400");
        all.Status.ShouldBe(200, all.Text);
        all["interval_seconds"].GetInt32().ShouldBe(86_400);
        var item = all["items"].EnumerateArray().ShouldHaveSingleItem();
        (item.GetProperty("cancelled").GetInt32(), item.GetProperty("live").GetInt32()).ShouldBe((1, 1));
        var filtered = await tenant.Viewer.GetAsync($"{BasePath}/histogram?state=cancelled&ticket_id=INC-0");
        filtered["items"].EnumerateArray().ShouldHaveSingleItem().GetProperty("live").GetInt32().ShouldBe(0);
        (await fixture.CreateTenant().Viewer.GetAsync($"{BasePath}/histogram"))["items"].GetArrayLength().ShouldBe(0);
        var century = await tenant.Viewer.GetAsync($"{BasePath}/histogram?since=1926-01-01T00:00:00Z&interval=50000000");
        century["items"].EnumerateArray().ShouldHaveSingleItem().GetProperty("live").GetInt32().ShouldBe(1);

        string[] invalidQueries = ["since=2026-01-02T00:00:00Z&until=2026-01-01T00:00:00Z", "interval=59", "interval=60", "interval=x", "limit=3"];
        foreach (var query in invalidQueries) (await tenant.Viewer.GetAsync($"{BasePath}/histogram?{query}")).Status.ShouldBe(400, query);
    }

    [Fact]
    public async Task GetSession_StartedWithInputsAndReason_ReturnsBoth()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync(
            "rb-given", "  - {name: Look, command: [/bin/echo, \"{{inputs.path}}\", \"{{inputs.count}}\"], confidence_score: 0.99}\n",
            "inputs:\n  - {name: path}\n  - {name: count, type: integer}\n");
        var inputs = new { path = "/var/a b", count = 3 };

        var created = await tenant.Operator.PostAsync(
            BasePath, new { ticket_id = "INC-1", runbook_id = "rb-given", environment_profile = "dev-flex", reason = "it is slow", inputs });

        created.Status.ShouldBe(201, created.Text);
        var read = await tenant.Viewer.GetAsync($"{BasePath}/{created["session_id"]}");
        read["inputs"].GetRawText().ShouldBe("""{"count":3,"path":"/var/a b"}""");
        read["origin"].GetRawText().ShouldBe("""{"source":"person","name":"otto","reason":"it is slow"}""");
    }

    [Fact]
    public async Task GetSession_AtEarlierEvent_ReturnsHistoricalState()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        var before = await tenant.Viewer.GetAsync($"{BasePath}/{id}");
        var seq = before["last_event_seq"].GetInt64();
        await tenant.Operator.PostAsync($"{BasePath}/{id}/cancel", new { reason = "r" });
        (await tenant.Viewer.GetAsync($"{BasePath}/{id}"))["state"].GetString().ShouldBe("cancelled");
        var past = await tenant.Viewer.GetAsync($"{BasePath}/{id}?at={seq}");
        past.Status.ShouldBe(200, past.Text);
        past["state"].GetString().ShouldBe("queued");
        past["last_event_seq"].GetInt64().ShouldBe(seq);
        (await tenant.Viewer.GetAsync($"{BasePath}/{id}?at=999")).ShouldBeProblem(404, "no_such_event");
        (await tenant.Viewer.GetAsync($"{BasePath}/{id}?at=-1")).ShouldHaveFieldError("at");
        (await tenant.Viewer.GetAsync($"{BasePath}/{id}?at=x")).ShouldHaveFieldError("at");
    }

    [Fact]
    public async Task GetWhy_QueuedSession_ReportsRuleThatExcludesEachWorker()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync(
            "rb-mars",
            "  - name: A\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n",
            "worker_requirements: {capabilities: [mars]}\n"
        );
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-mars");
        var explanation = await tenant.Viewer.GetAsync($"{BasePath}/{id}/why");
        explanation.Status.ShouldBe(200, explanation.Text);
        explanation["state"].GetString().ShouldBe("queued");
        var workerMatch = explanation["workers"].EnumerateArray().Single(w => w.GetProperty("worker_id").GetString() == worker.Id);
        explanation["workers"].GetArrayLength().ShouldBe(1, "the host's own engine is not one of them");
        workerMatch.GetProperty("fits").GetBoolean().ShouldBeFalse();
        workerMatch.GetProperty("rule").GetString().ShouldNotBeNullOrEmpty();
        foreach (var field in new[] { "waiting_for", "queue_position", "next_try_at", "locks", "approvals" })
            explanation.Json.TryGetProperty(field, out _).ShouldBeTrue(field);
    }

    [Fact]
    public async Task ListSessions_FailedSession_IncludesFailedStepAndLastError()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(command);
        await worker.SendFramesAsync(TestWorker.CreateOutputFrame(command, 1, "disk is full\n", "stderr"));
        await worker.SendStepResultAsync(command, "failed", 3, 1);
        await tenant.Viewer.WaitForStateAsync(id, "paused", "failed");

        var listed = (await tenant.Viewer.GetAsync(BasePath))["items"][0];

        listed.GetProperty("failure").GetRawText().ShouldBe("""{"step_number":1,"name":"Step 1","detail":"disk is full","reason":"exit_code","exit_code":3}""");
        (await tenant.Viewer.GetAsync($"{BasePath}/{id}")).Json.TryGetProperty("failure", out _).ShouldBeFalse("the session itself has it all");
        var stagingAccount = await tenant.CreateAccountClientAsync("ci", "account", ("environments", new[] { "staging" }));
        var restricted = (await stagingAccount.GetAsync(BasePath))["items"][0];
        restricted.GetRawText().ShouldNotContain("disk is full", Case.Insensitive, "output is for who may act there");
        restricted.GetProperty("progress").GetProperty("steps").GetInt32().ShouldBe(1);
    }

    [Fact]
    public async Task GetStepOutput_StreamAndRange_ReturnsRequestedBytes()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(command);
        await worker.SendFramesAsync(
            TestWorker.CreateOutputFrame(command, 1, "hello "),
            TestWorker.CreateOutputFrame(command, 2, "wrong\n", "stderr"),
            TestWorker.CreateOutputFrame(command, 3, "world\0\n")
        );
        await worker.SendStepResultAsync(command, lastStreamSeq: 3);
        var session = await tenant.Viewer.WaitForStateAsync(id, "completed");
        var output = session.GetProperty("outputs").GetProperty("1");
        output.GetProperty("stdout_tail").GetString().ShouldBe("hello world\uFFFD\n");
        output.GetProperty("stderr_tail").GetString().ShouldBe("wrong\n");
        var address = $"{BasePath}/{id}/steps/1/output";
        var whole = await tenant.Viewer.GetAsync($"{address}?stream=stdout");
        whole.Text.ShouldBe("hello world\uFFFD\n");
        whole.Type.ShouldBe("text/plain");
        (await tenant.Viewer.GetAsync($"{address}?stream=stderr")).Text.ShouldBe("wrong\n");
        (await tenant.Viewer.GetAsync($"{address}?stream=stdout&offset=6&limit=5")).Text.ShouldBe("world");
        (await tenant.Viewer.GetAsync($"{address}?stream=stdout&offset=6&limit=5")).Headers["Content-Range"].ShouldStartWith("bytes 6-10/");
        (await tenant.Viewer.GetAsync($"{address}?offset=100000")).Text.ShouldBeEmpty();
        (await tenant.Viewer.GetAsync($"{address}?stream=both")).ShouldHaveFieldError("stream");
        (await tenant.Viewer.GetAsync($"{address}?offset=-1")).ShouldHaveFieldError("offset");
        (await tenant.Viewer.GetAsync($"{address}?host=web-1")).ShouldBeProblem(404, "no_such_host");
        (await tenant.Viewer.GetAsync($"{BasePath}/{id}/steps/2/output")).ShouldBeProblem(404, "no_such_step");
        (await tenant.Viewer.GetAsync($"{BasePath}/{id}/steps/x/output")).ShouldBeProblem(404, "no_such_step");
    }

    private static async Task<List<long>> ListSessionIdsAsync(TestTenant tenant, string query) =>
        [.. (await tenant.Viewer.GetAsync($"{BasePath}?{query}"))["items"].EnumerateArray().Select(s => s.GetProperty("session_id").GetInt64())];

    private static async Task<List<string>> GetCountsByStateAsync(TestTenant tenant, string query) =>
        [
            .. (await tenant.Viewer.GetAsync($"{BasePath}/counts?{query}"))["items"]
                .EnumerateArray()
                .Select(s => $"{s.GetProperty("state")} {s.GetProperty("count")}"),
        ];
}
