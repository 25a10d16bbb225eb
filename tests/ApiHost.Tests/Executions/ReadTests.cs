using Cavra.Actors.ApiHost.Tests.Accounts;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Executions;

[Collection(ApiCollection.Name)]
public sealed class ReadTests(ApiFixture fixture)
{
    private const string Path = "/api/v1/executions";

    [Fact]
    public async Task List_PagesNewestFirst_AndFilters()
    {
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook();
        var ids = new List<long>();
        for (var i = 0; i < 5; i++) ids.Add(await tenant.Start("rb-harmless", $"INC-{i}"));
        var seen = new List<long>();
        string? cursor = null;
        do
        {
            var page = await tenant.Viewer.Get($"{Path}?limit=2{(cursor is null ? "" : "&cursor=" + cursor)}");
            page.Status.ShouldBe(200, page.Text);
            page["items"].GetArrayLength().ShouldBeLessThanOrEqualTo(2);
            seen.AddRange(page["items"].EnumerateArray().Select(s => s.GetProperty("session_id").GetInt64()));
            cursor = page["next_cursor"].GetString();
        }
        while (cursor is not null);
        seen.ShouldBe(Enumerable.Reverse(ids));
        await tenant.Operator.Post($"{Path}/{ids[0]}/cancel", new { reason = "r" });
        (await Ids(tenant, "state=cancelled")).ShouldBe([ids[0]]);
        (await Counts(tenant, "")).ShouldBe(["cancelled 1", "queued 4"], ignoreOrder: true);
        (await Counts(tenant, "ticket_id=INC-0")).ShouldBe(["cancelled 1"]);
        (await Ids(tenant, "ticket_id=INC-3")).ShouldBe([ids[3]]);
        (await Ids(tenant, "environment=prod")).ShouldBeEmpty();
        (await Ids(tenant, "requested_by=otto")).Count.ShouldBe(5);
        (await Ids(tenant, "requested_by=nobody")).ShouldBeEmpty();
        (await Ids(tenant, "worker_id=w-none")).ShouldBeEmpty();
        (await Ids(tenant, "since=2100-01-01T00:00:00Z")).ShouldBeEmpty();
        (await Ids(tenant, "until=2100-01-01T00:00:00Z")).Count.ShouldBe(5);
        (await Ids(tenant, "runbook_id=rb-none")).ShouldBeEmpty();
        (await Ids(tenant, "text=inc-3")).ShouldBe([ids[3]]);
        // SQL wildcard characters are matched literally.
        (await Ids(tenant, "text=INC_3")).ShouldBeEmpty();
        (await Ids(tenant, "text=%25")).ShouldBeEmpty();
        (await Ids(tenant, "source=schedule")).ShouldBeEmpty();
        (await Ids(tenant, "source=person")).Count.ShouldBe(5);
    }

    [Fact]
    public async Task Histogram_CountsByTimeAndResult_AndRefusesWhatWouldBeTooMany()
    {
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook();
        var cancelled = await tenant.Start("rb-harmless", "INC-0");
        await tenant.Start("rb-harmless", "INC-1");
        await tenant.Operator.Post($"{Path}/{cancelled}/cancel", new { reason = "r" });

        var all = await tenant.Viewer.Get($"{Path}/histogram?interval=86400");
        all.Status.ShouldBe(200, all.Text);
        all["interval_seconds"].GetInt32().ShouldBe(86_400);
        var item = all["items"].EnumerateArray().ShouldHaveSingleItem();
        (item.GetProperty("cancelled").GetInt32(), item.GetProperty("live").GetInt32()).ShouldBe((1, 1));
        var one = await tenant.Viewer.Get($"{Path}/histogram?state=cancelled&ticket_id=INC-0");
        one["items"].EnumerateArray().ShouldHaveSingleItem().GetProperty("live").GetInt32().ShouldBe(0);
        (await fixture.NewTenant().Viewer.Get($"{Path}/histogram"))["items"].GetArrayLength().ShouldBe(0);
        var century = await tenant.Viewer.Get($"{Path}/histogram?since=1926-01-01T00:00:00Z&interval=50000000");
        century["items"].EnumerateArray().ShouldHaveSingleItem().GetProperty("live").GetInt32().ShouldBe(1);

        string[] wrong = ["since=2026-01-02T00:00:00Z&until=2026-01-01T00:00:00Z", "interval=59", "interval=60", "interval=x", "limit=3"];
        foreach (var query in wrong) (await tenant.Viewer.Get($"{Path}/histogram?{query}")).Status.ShouldBe(400, query);
    }

    [Fact]
    public async Task StartedWithInputsAndAReason_ShowsThem_SoThatItCanBeStartedAgain()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook(
            "rb-given", "  - {name: Look, command: [/bin/echo, \"{{inputs.path}}\", \"{{inputs.count}}\"], confidence_score: 0.99}\n",
            "inputs:\n  - {name: path}\n  - {name: count, type: integer}\n");
        var inputs = new { path = "/var/a b", count = 3 };

        var made = await tenant.Operator.Post(
            Path, new { ticket_id = "INC-1", runbook_id = "rb-given", environment_profile = "dev-flex", reason = "it is slow", inputs });

        made.Status.ShouldBe(201, made.Text);
        var read = await tenant.Viewer.Get($"{Path}/{made["session_id"]}");
        read["inputs"].GetRawText().ShouldBe("""{"count":3,"path":"/var/a b"}""");
        read["origin"].GetRawText().ShouldBe("""{"source":"person","name":"otto","reason":"it is slow"}""");
    }

    [Fact]
    public async Task At_ShowsTheSessionAsItWas()
    {
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook();
        var id = await tenant.Start("rb-harmless");
        var before = await tenant.Viewer.Get($"{Path}/{id}");
        var seq = before["last_event_seq"].GetInt64();
        await tenant.Operator.Post($"{Path}/{id}/cancel", new { reason = "r" });
        (await tenant.Viewer.Get($"{Path}/{id}"))["state"].GetString().ShouldBe("cancelled");
        var past = await tenant.Viewer.Get($"{Path}/{id}?at={seq}");
        past.Status.ShouldBe(200, past.Text);
        past["state"].GetString().ShouldBe("queued");
        past["last_event_seq"].GetInt64().ShouldBe(seq);
        (await tenant.Viewer.Get($"{Path}/{id}?at=999")).ShouldBeProblem(404, "no_such_event");
        (await tenant.Viewer.Get($"{Path}/{id}?at=-1")).ShouldName("at");
        (await tenant.Viewer.Get($"{Path}/{id}?at=x")).ShouldName("at");
    }

    [Fact]
    public async Task Why_OfAQueuedSession_NamesEachWorkersRule()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook(
            "rb-mars",
            "  - name: A\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n",
            "worker_requirements: {capabilities: [mars]}\n"
        );
        await using var worker = await tenant.Worker();
        var id = await tenant.Start("rb-mars");
        var why = await tenant.Viewer.Get($"{Path}/{id}/why");
        why.Status.ShouldBe(200, why.Text);
        why["state"].GetString().ShouldBe("queued");
        var fit = why["workers"].EnumerateArray().Single(w => w.GetProperty("worker_id").GetString() == worker.Id);
        why["workers"].GetArrayLength().ShouldBe(1, "the host's own engine is not one of them");
        fit.GetProperty("fits").GetBoolean().ShouldBeFalse();
        fit.GetProperty("rule").GetString().ShouldNotBeNullOrEmpty();
        foreach (var field in new[] { "waiting_for", "queue_position", "next_try_at", "locks", "approvals" })
            why.Json.TryGetProperty(field, out _).ShouldBeTrue(field);
    }

    [Fact]
    public async Task List_SaysWhereARunFailed_AndItsLastWords()
    {
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook();
        await using var worker = await tenant.Worker();
        var id = await tenant.Start("rb-harmless");
        await worker.TakeAssignment();
        var command = await worker.Next("session.command");
        await worker.Start(command);
        await worker.Send(TestWorker.Output(command, 1, "disk is full\n", "stderr"));
        await worker.Finish(command, "failed", 3, 1);
        await tenant.Viewer.Until(id, "paused", "failed");

        var listed = (await tenant.Viewer.Get(Path))["items"][0];

        listed.GetProperty("failure").GetRawText().ShouldBe("""{"step_number":1,"name":"Step 1","detail":"disk is full","reason":"exit_code","exit_code":3}""");
        (await tenant.Viewer.Get($"{Path}/{id}")).Json.TryGetProperty("failure", out _).ShouldBeFalse("the session itself has it all");
        var elsewhere = await tenant.Account("ci", "account", ("environments", new[] { "staging" }));
        var unseen = (await elsewhere.Get(Path))["items"][0];
        unseen.GetRawText().ShouldNotContain("disk is full", Case.Insensitive, "output is for who may act there");
        unseen.GetProperty("progress").GetProperty("steps").GetInt32().ShouldBe(1);
    }

    [Fact]
    public async Task Output_IsRangedAndInTheSession()
    {
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook();
        await using var worker = await tenant.Worker();
        var id = await tenant.Start("rb-harmless");
        await worker.TakeAssignment();
        var command = await worker.Next("session.command");
        await worker.Start(command);
        await worker.Send(
            TestWorker.Output(command, 1, "hello "),
            TestWorker.Output(command, 2, "wrong\n", "stderr"),
            TestWorker.Output(command, 3, "world\0\n")
        );
        await worker.Finish(command, lastStreamSeq: 3);
        var session = await tenant.Viewer.Until(id, "completed");
        var output = session.GetProperty("outputs").GetProperty("1");
        output.GetProperty("stdout_tail").GetString().ShouldBe("hello world\uFFFD\n");
        output.GetProperty("stderr_tail").GetString().ShouldBe("wrong\n");
        var address = $"{Path}/{id}/steps/1/output";
        var whole = await tenant.Viewer.Get($"{address}?stream=stdout");
        whole.Text.ShouldBe("hello world\uFFFD\n");
        whole.Type.ShouldBe("text/plain");
        (await tenant.Viewer.Get($"{address}?stream=stderr")).Text.ShouldBe("wrong\n");
        (await tenant.Viewer.Get($"{address}?stream=stdout&offset=6&limit=5")).Text.ShouldBe("world");
        (await tenant.Viewer.Get($"{address}?stream=stdout&offset=6&limit=5")).Headers["Content-Range"].ShouldStartWith("bytes 6-10/");
        (await tenant.Viewer.Get($"{address}?offset=100000")).Text.ShouldBeEmpty();
        (await tenant.Viewer.Get($"{address}?stream=both")).ShouldName("stream");
        (await tenant.Viewer.Get($"{address}?offset=-1")).ShouldName("offset");
        (await tenant.Viewer.Get($"{address}?host=web-1")).ShouldBeProblem(404, "no_such_host");
        (await tenant.Viewer.Get($"{Path}/{id}/steps/2/output")).ShouldBeProblem(404, "no_such_step");
        (await tenant.Viewer.Get($"{Path}/{id}/steps/x/output")).ShouldBeProblem(404, "no_such_step");
    }

    private static async Task<List<long>> Ids(Tenant tenant, string query) =>
        [.. (await tenant.Viewer.Get($"{Path}?{query}"))["items"].EnumerateArray().Select(s => s.GetProperty("session_id").GetInt64())];

    private static async Task<List<string>> Counts(Tenant tenant, string query) =>
        [
            .. (await tenant.Viewer.Get($"{Path}/counts?{query}"))["items"]
                .EnumerateArray()
                .Select(s => $"{s.GetProperty("state")} {s.GetProperty("count")}"),
        ];
}
