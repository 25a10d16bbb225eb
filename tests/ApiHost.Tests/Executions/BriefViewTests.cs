using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Core.Internal;

namespace Cavra.Actors.ApiHost.Tests.Executions;

/// <summary>Tests the brief form of runs and lists, and the paged lists of steps and hosts.</summary>
[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed class BriefViewTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/executions";
    private const int MaxBriefBytes = 50_000;

    [Fact]
    public async Task GetRun_SmallRun_BriefFormIsFullFormWithSummary()
    {
        var tenant = fixture.CreateTenant();
        var id = await tenant.StartSessionAsync(await tenant.SaveGatedRunbookAsync());

        var full = JsonNode.Parse((await tenant.Viewer.GetAsync($"{BasePath}/{id}?at=1")).Text)!.AsObject();
        var brief = JsonNode.Parse((await tenant.Viewer.GetAsync($"{BasePath}/{id}?at=1&view=brief")).Text)!.AsObject();

        brief["summary"]!["complete"]!.GetValue<bool>().ShouldBeTrue();
        brief.Remove("summary");
        brief.ToJsonString().ShouldBe(full.ToJsonString());
    }

    [Fact]
    public async Task BriefRoutes_InvalidRequests_AreRefused()
    {
        var tenant = fixture.CreateTenant();
        var path = $"{BasePath}/{await tenant.StartSessionAsync(await tenant.SaveGatedRunbookAsync())}";
        var stranger = fixture.CreateTenant().Viewer;

        foreach (var (suffix, field) in new[]
        {
            ("?view=short", "view"), ("/steps?cursor=x", "cursor"), ("/steps?from=0", "from"), ("/steps?state=done", "state"),
            ("/hosts?state=skipped", "state"), ("/steps/1/hosts?limit=201", "limit"), ("/events?step=1&wait=1", "step"),
        })
            (await tenant.Viewer.GetAsync(path + suffix)).ShouldHaveFieldError(field);
        (await tenant.Viewer.GetAsync(BasePath + "?view=brief&steps=true")).ShouldHaveFieldError("steps");
        (await tenant.Operator.PostAsync(path + "/cancel?view=short", new { reason = "test" })).ShouldHaveFieldError("view");
        (await tenant.Viewer.GetAsync(path + "/steps/2/hosts"))["code"].GetString().ShouldBe("no_such_step");
        (await tenant.Viewer.GetAsync(path + "/steps?at=999"))["code"].GetString().ShouldBe("no_such_event");
        foreach (var suffix in new[] { "?view=brief", "?view=brief&at=1", "/steps", "/hosts", "/steps/1/hosts", "/steps?at=1", "/events?step=1" })
            (await stranger.GetAsync(path + suffix)).Status.ShouldBe(404, suffix);
    }

    [Fact]
    public async Task Rollout_WaitingAndThenPaused_BriefFormSummarizesEveryStep()
    {
        var tenant = fixture.CreateTenant();
        await LargeRolloutSeeder.ImportHostsAsync(tenant.Admin.Http, hostCount: 70);
        await LargeRolloutSeeder.SaveRolloutAsync(tenant.Admin.Http, stepsPerHost: 3);
        await using var worker = await ConnectSshWorkerAsync(tenant);
        var id = await tenant.StartSessionAsync(LargeRolloutSeeder.RunbookId);
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForEventAsync(id, "approval.notified");
        await AssertWaitingRolloutAsync(tenant, id);

        var vote = new { step_number = 100, approved = true };
        var approved = await tenant.Approver.PostAsync($"{BasePath}/{id}/approve?view=brief", vote, ("Idempotency-Key", "vote-1"));
        var replayed = await tenant.Approver.PostAsync($"{BasePath}/{id}/approve?view=brief", vote, ("Idempotency-Key", "vote-1"));
        approved["summary"].GetProperty("step_count").GetInt32().ShouldBe(210);
        replayed["steps"].GetArrayLength().ShouldBe(approved["steps"].GetArrayLength());
        for (var step = 1; step <= 19; step++) await CompleteStepAsync(worker, [((step - 1) / 3) + 1], succeeds: true);
        await CompleteStepAsync(worker, [7], succeeds: true, () => tenant.Operator.PostAsync($"{BasePath}/{id}/pause", new { reason = "test" }));
        await tenant.Viewer.WaitForEventAsync(id, "session.paused");

        var run = await tenant.Viewer.GetAsync($"{BasePath}/{id}?view=brief");
        run["summary"].GetProperty("step_states").GetRawText().ShouldBe("""[{"state":"approved","count":190},{"state":"succeeded","count":20}]""");
        GetNumbers(run["steps"]).ShouldBe([1, 20, 21, 22, 210]);
        run["outputs"].EnumerateObject().Select(o => o.Name).ShouldBe(["20"]);
        var rollback = run["directives"].EnumerateArray().Single(d => d.GetProperty("directive").GetString() == "rollback");
        rollback.GetProperty("effect").GetString().ShouldMention("roll back 20 steps ... failed");
        rollback.GetProperty("step_count").GetInt32().ShouldBe(20);
        await AssertPagesAsync(tenant, id);
    }

    [Fact]
    public async Task Step_FailsOnHundredsOfHosts_BriefFormStaysSmall()
    {
        const int HostCount = 600;
        var tenant = fixture.CreateTenant();
        await LargeRolloutSeeder.ImportHostsAsync(tenant.Admin.Http, HostCount);
        await tenant.SaveRunbookAsync(
            "rb-wide", "  - {name: Look, connector: ssh, hosts: all, command: [uptime], confidence_score: 1.0, retry: {max_attempts: 0}}\n");
        await using var worker = await ConnectSshWorkerAsync(tenant);
        var id = await tenant.StartSessionAsync("rb-wide");
        await worker.AcceptNextAssignmentAsync();
        await CompleteStepAsync(worker, [.. Enumerable.Range(101, HostCount - 100)], succeeds: false);
        await tenant.Viewer.WaitForStateAsync(id, "failed");

        var run = await tenant.Viewer.GetAsync($"{BasePath}/{id}?view=brief");
        var toolResult = await CallToolAsync(tenant, "get_run", new { run = id, full = false });

        (await CallToolAsync(tenant, "get_run", new { run = id })).Length.ShouldBeGreaterThan(4 * MaxBriefBytes);
        run.Text.Length.ShouldBeLessThan(MaxBriefBytes);
        toolResult.Length.ShouldBeLessThan(MaxBriefBytes);
        toolResult.ShouldContain(LargeRolloutSeeder.GetHostName(101));
        run["steps"][0].GetProperty("host_counts").GetRawText()
            .ShouldBe("""{"total":600,"succeeded":0,"failed":500,"rolled_back":0,"running":0,"pending":100}""");
        run["steps"][0].GetProperty("hosts").EnumerateArray().ShouldAllBe(h => h.GetProperty("state").GetString() == "failed");
        var page = await tenant.Viewer.GetAsync($"{BasePath}/{id}/steps/1/hosts?state=failed&limit=200&cursor=501");
        (page["total"].GetInt32(), page["items"].GetArrayLength(), page["next_cursor"].GetString()).ShouldBe((500, 100, null));
        (await CallToolAsync(tenant, "list_run_hosts", new { run = id, state = "failed", cursor = "600" })).ShouldContain("web-0600");
        (await tenant.Viewer.GetAsync($"{BasePath}/{id}/steps/1/output?host={LargeRolloutSeeder.GetHostName(600)}")).Status.ShouldBe(200);
    }

    [Fact]
    public async Task OpenRun_LargeRunIsNotInMemory_RespondsWithoutReplayingEvents()
    {
        var tenant = fixture.CreateTenant();
        await LargeRolloutSeeder.ImportHostsAsync(tenant.Admin.Http, hostCount: 70);
        await LargeRolloutSeeder.SaveRolloutAsync(tenant.Admin.Http, stepsPerHost: 3);
        await using var worker = await ConnectSshWorkerAsync(tenant);
        var id = await tenant.StartSessionAsync(LargeRolloutSeeder.RunbookId);
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForEventAsync(id, "approval.notified");
        await tenant.Operator.PostAsync($"{BasePath}/{id}/cancel", new { reason = "test" });
        await tenant.Viewer.WaitForStateAsync(id, "cancelled");
        string[] paths = [$"{BasePath}/{id}?view=brief", $"{BasePath}/{id}/steps?from=1&limit=20"];
        var expected = await Task.WhenAll(paths.Select(path => tenant.Viewer.GetAsync(path)));
        var isSavedSql =
            $"SELECT count(*)::text FROM session_overviews JOIN execution_sessions USING (session_id, last_event_seq) WHERE session_id = {id}";
        await new Poller(TestApiServer.WaitTimeout, TimeSpan.FromMilliseconds(20))
            .UntilAsync(async () => await tenant.Host.QueryScalarAsync(isSavedSql) == "1", "the overview to be saved");

        await UnloadSessionAsync();
        // Any replay fails while the first event has an unknown type.
        await SetFirstEventTypeAsync("unreadable");
        var actual = await Task.WhenAll(paths.Select(path => tenant.Viewer.GetAsync(path)));
        await SetFirstEventTypeAsync(EventTypes.SessionCreated);

        actual.Select(r => r.Text).ShouldBe(expected.Select(r => r.Text));
        foreach (var path in paths) (await fixture.CreateTenant().Viewer.GetAsync(path)).Status.ShouldBe(404, path);
        (await tenant.Viewer.GetAsync(paths[1] + "&text=web-0070"))["total"].GetInt32().ShouldBe(3);

        // A damaged overview is ignored and replaced.
        await UnloadSessionAsync();
        await tenant.Host.ExecuteSqlAsync($"UPDATE session_overviews SET content = substring(content FOR 20) WHERE session_id = {id}");
        (await tenant.Viewer.GetAsync(paths[0])).Text.ShouldBe(expected[0].Text);
        await new Poller(TestApiServer.WaitTimeout, TimeSpan.FromMilliseconds(20))
            .UntilAsync(async () => await tenant.Host.QueryScalarAsync(isSavedSql + " AND length(content) > 20") == "1", "a new overview");

        ValueTask UnloadSessionAsync() => tenant.Host.Api.Services.GetRequiredService<IGrainFactory>().GetGrain<ISessionViewer>(id)
            .AsReference<IGrainManagementExtension>().DeactivateOnIdle();

        Task SetFirstEventTypeAsync(string type) =>
            tenant.Host.ExecuteSqlAsync($"UPDATE execution_events SET event_type = '{type}' WHERE session_id = {id} AND event_id = 1");
    }

    private static async Task AssertWaitingRolloutAsync(TestTenant tenant, long id)
    {
        const string AllSteps = """{"count":210,"first":1,"last":210}""";
        var run = await tenant.Viewer.GetAsync($"{BasePath}/{id}?view=brief");
        run["summary"].GetProperty("complete").GetBoolean().ShouldBeFalse();
        run["summary"].GetProperty("host_counts").GetProperty("pending").GetInt32().ShouldBe(70);
        run["approvals"][0].GetProperty("covers").GetRawText().ShouldBe(AllSteps);
        GetNumbers(run["steps"]).ShouldBe([1, 2, 210]);
        var approval = (await tenant.Approver.GetAsync("/api/v1/approvals?view=brief&steps=false"))["items"][0];
        (approval.GetProperty("step_numbers").GetRawText(), approval.GetProperty("covers").GetRawText()).ShouldBe(("[1,2,3]", AllSteps));
        var listed = (await tenant.Viewer.GetAsync(BasePath + "?view=brief"))["items"][0];
        (listed.GetProperty("title").GetString(), listed.GetProperty("steps").GetArrayLength()).ShouldBe(("Update all web servers", 0));
        (await CallToolAsync(tenant, "list_runs", new { full = false })).ShouldContain("waits_for");
        (await tenant.Viewer.GetAsync($"{BasePath}/{id}"))["steps"].GetArrayLength().ShouldBe(210);
    }

    private static async Task AssertPagesAsync(TestTenant tenant, long id)
    {
        var full = await tenant.Viewer.GetAsync($"{BasePath}/{id}");
        var first = await tenant.Viewer.GetAsync($"{BasePath}/{id}/steps?limit=200");
        var second = await tenant.Viewer.GetAsync($"{BasePath}/{id}/steps?limit=200&cursor={first["next_cursor"].GetString()}");
        first["items"].EnumerateArray().Concat(second["items"].EnumerateArray()).Select(s => s.GetRawText())
            .ShouldBe(full["steps"].EnumerateArray().Select(s => s.GetRawText()));
        second["approvals"][0].GetProperty("state").GetString().ShouldBe("approved");
        GetNumbers((await tenant.Viewer.GetAsync($"{BasePath}/{id}/steps?text=WEB-0007&state=succeeded"))["items"]).ShouldBe([19, 20]);
        (await tenant.Viewer.GetAsync($"{BasePath}/{id}/steps?state=succeeded&at=1"))["total"].GetInt32().ShouldBe(0);
        var host = (await tenant.Viewer.GetAsync($"{BasePath}/{id}/hosts?host={LargeRolloutSeeder.GetHostName(7)}"))["items"][0];
        (host.GetProperty("steps_done").GetInt32(), host.GetProperty("step_count").GetInt32()).ShouldBe((2, 3));
        var events = (await tenant.Viewer.GetAsync($"{BasePath}/{id}/events?step=5"))["events"];
        GetNumbers(events).Distinct().ShouldBe([5]);
        events.GetRawText().ShouldContain("output of step 5");
        (await CallToolAsync(tenant, "list_run_steps", new { run = id, host = LargeRolloutSeeder.GetHostName(70) })).ShouldContain("(web-0070");
    }

    private static IEnumerable<int> GetNumbers(JsonElement items) => items.EnumerateArray().Select(s => s.GetProperty("step_number").GetInt32());

    private static async Task<TestWorker> ConnectSshWorkerAsync(TestTenant tenant)
    {
        var worker = await tenant.ConnectWorkerAsync();
        (await worker.Http.PostAsync("/api/v1/agent/register", TestWorker.CreateRegistration(hasSsh: true))).Status.ShouldBe(200);
        return worker;
    }

    private static async Task CompleteStepAsync(TestWorker worker, int[] hosts, bool succeeds, Func<Task>? whileRunning = null)
    {
        var command = await worker.ReceiveFrameAsync("session.command");
        var (state, exitCode) = succeeds ? ("succeeded", 0) : ("failed", 1);
        var result = TestWorker.CreateResultFrame(command, state, exitCode, lastStreamSeq: 1);
        result["hosts"] = new JsonArray([.. hosts.Select(number => new JsonObject
        {
            ["host"] = LargeRolloutSeeder.GetHostName(number),
            ["state"] = state,
            ["outcome"] = state,
            ["exit_code"] = exitCode,
            ["detail"] = succeeds ? null : string.Concat(Enumerable.Repeat("No space left on device. ", 16)),
        })]);
        await worker.SendStepStartedAsync(command);
        await worker.SendFramesAsync(TestWorker.CreateOutputFrame(command, 1, $"output of step {command["step_number"]}\n"));
        if (whileRunning is not null) await whileRunning();
        await worker.SendFramesAsync(result);
    }

    private static async Task<string> CallToolAsync(TestTenant tenant, string name, object arguments)
    {
        var response = await tenant.Viewer.PostAsync(
            "/mcp",
            new { jsonrpc = "2.0", id = 1, method = "tools/call", @params = new { name, arguments } },
            ("Accept", "application/json, text/event-stream"));
        response.Text.ShouldContain("structuredContent");
        return response.Text;
    }
}
