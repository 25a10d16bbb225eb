using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ApiHost.Tests.Schedules;

/// <summary>
/// Tests that operators can edit schedules, anyone who can read runs can read them, and schedules start runs. See docs/guides/schedules.md.
/// </summary>
[Collection(ApiCollection.Name)]
public class ScheduleEndpointsTests(ApiFixture fixture)
{
    private const string SchedulesPath = "/api/v1/schedules";

    [Fact]
    public async Task Schedule_CreateUpdateDelete_ShowsNextRunTimesAndIsAudited()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();

        var stored = await tenant.Operator.PutAsync(
            $"{SchedulesPath}/nightly",
            BuildScheduleBody(
                new()
                {
                    ["cron"] = "0 3 * * *",
                    ["time_zone"] = "Europe/Berlin",
                    ["inputs"] = new { },
                }
            )
        );

        stored.Status.ShouldBe(201, stored.Text);
        (stored["ticket_id"].GetString(), stored["owner"].GetString(), stored["overlap"].GetString()).ShouldBe(("SCHEDULE-nightly", "otto", "skip"));
        var shown = await tenant.Viewer.GetAsync($"{SchedulesPath}/nightly");
        shown["next"].GetArrayLength().ShouldBe(10);
        shown["next"][0].GetProperty("local").GetString()!.ShouldContain(" 03:00:00 +0");
        var listed = (await tenant.Viewer.GetAsync(SchedulesPath))["items"][0];
        listed.GetProperty("next").GetArrayLength().ShouldBe(1);

        (await tenant.Operator.PutAsync($"{SchedulesPath}/nightly", BuildScheduleBody(new() { ["every"] = "1h", ["version"] = 0 }))).ShouldBeProblem(412, "version_conflict");
        var changed = await tenant.Operator.PutAsync($"{SchedulesPath}/nightly", BuildScheduleBody(new() { ["every"] = "1h", ["version"] = stored["version"].GetInt64() }));
        (changed.Status, changed["cron"].ValueKind).ShouldBe((200, JsonValueKind.Null));
        (await tenant.Operator.DeleteAsync($"{SchedulesPath}/nightly")).Status.ShouldBe(200);
        (await tenant.Viewer.GetAsync($"{SchedulesPath}/nightly")).ShouldBeProblem(404, "not_found");
        var audit = (await tenant.Auditor.GetAsync("/api/v1/audit"))["items"].EnumerateArray().Select(a => a.GetProperty("action").GetString()).ToList();
        audit.ShouldBe(["schedule.remove", "schedule.put", "schedule.put", "runbook.put"]);
    }

    [Fact]
    public async Task CronDays_StoredWithoutTheField_IsKeptUntilSetExplicitly()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var cron = new Dictionary<string, object?> { ["cron"] = "0 3 1,15 * 5" };
        (await tenant.Operator.PutAsync($"{SchedulesPath}/nightly", BuildScheduleBody(cron)))["cron_days"].GetString().ShouldBe("either");
        await fixture.Host.ExecuteSqlAsync($"""
            UPDATE schedules SET schedule = (schedule::jsonb - 'cron_days')::json WHERE tenant_id = '{tenant.Name}'
            """);

        var stored = await tenant.Viewer.GetAsync($"{SchedulesPath}/nightly");
        stored["cron_days"].GetString().ShouldBe("both");
        stored["next"].EnumerateArray().ShouldAllBe(d => d.GetProperty("local").GetString()!.StartsWith("Fri", StringComparison.Ordinal));
        (await tenant.Operator.PutAsync($"{SchedulesPath}/nightly", BuildScheduleBody(cron)))["cron_days"].GetString().ShouldBe("both", "saved again as it was");

        var changed = await tenant.Operator.PutAsync($"{SchedulesPath}/nightly", BuildScheduleBody(new() { ["cron"] = "0 3 1,15 * 5", ["cron_days"] = "either" }));
        changed["next"].EnumerateArray().ShouldContain(d => !d.GetProperty("local").GetString()!.StartsWith("Fri", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("cron", "0 3 31 2 *", "does not match any date")]
    [InlineData("cron", "H 3 * * *", "invalid minute")]
    [InlineData("cron", "* * *", "5 fields")]
    [InlineData("every", "30s", "at least a minute")]
    [InlineData("time_zone", "Europe/Berlim", "Did you mean Europe/Berlin?")]
    [InlineData("quiet", new[] { "mon-sun" }, "all scheduled run times")]
    [InlineData("runbook_id", "rb-harmles", "rb-harmles")]
    [InlineData("inputs.path", null, "is not an input")]
    [InlineData("environment_profile", "moon", "one of")]
    [InlineData("jitter", "99h", "at most 12h")]
    [InlineData("max_lateness", "1h", "only be set when catch_up is 'once'")]
    [InlineData("overlap", "queue", "one of skip")]
    [InlineData("croon", "0 3 * * *", "not a known field")]
    public async Task PutSchedule_InvalidField_ReturnsFieldErrorWithoutSaving(string field, object? value, string problem)
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var fields = field switch
        {
            "inputs.path" => new Dictionary<string, object?> { ["cron"] = "0 3 * * *", ["inputs"] = new { path = "/var" } },
            "cron" or "every" => new() { [field] = value },
            _ => new() { ["cron"] = "0 3 * * *", [field] = value },
        };

        var response = (await tenant.Operator.PutAsync($"{SchedulesPath}/nightly", BuildScheduleBody(fields))).ShouldHaveFieldError(field);

        response["errors"].GetProperty(field)[0].GetString()!.ShouldContain(problem);
        (await tenant.Operator.GetAsync(SchedulesPath))["items"].GetArrayLength().ShouldBe(0);
    }

    [Fact]
    public async Task RunSchedule_OnlyReads_SkipsMutatingSteps()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-both", "  - {name: Look, command: [df, -h]}\n  - {name: Change, command: [touch, x], critical: true}\n");
        await tenant.SaveRunbookAsync("rb-change", "  - {name: Change, command: [touch, x]}\n");
        var weekly = new Dictionary<string, object?> { ["cron"] = "0 6 * * 1", ["only_reads"] = true };

        var stored = await tenant.Operator.PutAsync($"{SchedulesPath}/check", BuildScheduleBody(new(weekly) { ["runbook_id"] = "rb-both" }));
        var refused = await tenant.Operator.PutAsync($"{SchedulesPath}/none", BuildScheduleBody(new(weekly) { ["runbook_id"] = "rb-change" }));
        await using var worker = await tenant.ConnectWorkerAsync();
        _ = worker.CompleteAllCommandsAsync();
        var run = await tenant.Operator.PostAsync($"{SchedulesPath}/check/run", new { });

        stored["only_reads"].GetBoolean().ShouldBeTrue(stored.Text);
        refused.ShouldBeProblem(400, "validation_failed").ShouldHaveFieldError("only_reads");
        var steps = (await tenant.Viewer.WaitForStateAsync(run["session_id"].GetInt64(), "completed")).GetProperty("steps");
        steps[0].GetProperty("state").GetString().ShouldBe("succeeded");
        steps[1].GetProperty("state").GetString().ShouldBe("skipped", "whatever the runbook changes stays as it is");
    }

    [Fact]
    public async Task PutSchedule_SeveralInvalidFields_ReportsAllErrors()
    {
        var tenant = fixture.CreateTenant();
        (await tenant.Operator.PutAsync($"{SchedulesPath}/a%20b", BuildScheduleBody(new() { ["cron"] = "x", ["time_zone"] = "Mars" })))
            .ShouldHaveFieldError("name")
            .ShouldHaveFieldError("cron")
            .ShouldHaveFieldError("time_zone");
    }

    [Fact]
    public async Task PreviewSchedule_ReturnsRunTimesAndProblemsWithoutSaving()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-wipe", "  - name: Wipe\n    command: [\"/bin/rm\", \"-rf\", \"/\"]\n");

        var preview = await tenant.Operator.PostAsync($"{SchedulesPath}/preview", new { cron = "0 12 * * *", quiet = new[] { "sat-sun" } });
        preview.Status.ShouldBe(200, preview.Text);
        preview["next"].GetArrayLength().ShouldBe(10);
        preview["quiet"].GetInt32().ShouldBeInRange(2, 4);
        preview["problems"].GetArrayLength().ShouldBe(0);

        var refused = await tenant.Operator.PostAsync(
            $"{SchedulesPath}/preview",
            new
            {
                cron = "0 12 * * *",
                runbook_id = "rb-wipe",
                environment_profile = "prod-critical",
            }
        );
        refused["problems"].GetArrayLength().ShouldBeGreaterThan(0, refused.Text);
        (await tenant.Operator.PostAsync($"{SchedulesPath}/preview", new { cron = "0 12 * * *", runbook_id = "rb-none" })).ShouldHaveFieldError("runbook_id");
        (await tenant.Operator.PostAsync($"{SchedulesPath}/preview", new { })).ShouldHaveFieldError("cron");
        (await tenant.Viewer.GetAsync(SchedulesPath))["items"].GetArrayLength().ShouldBe(0);
    }

    [Fact]
    public async Task PutSchedule_OverLimitOrByServiceAccount_IsRejected()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        (await tenant.Operator.PutAsync($"{SchedulesPath}/s-1", BuildScheduleBody(new() { ["cron"] = "0 3 * * *" }))).Status.ShouldBe(201);
        await fixture.Host.ExecuteSqlAsync($"""
            INSERT INTO schedules (tenant_id, name, version, schedule, decided_at, runs)
            SELECT tenant_id, 's-' || n, version, schedule, decided_at, runs FROM schedules, generate_series(2, 1000) n WHERE tenant_id = '{tenant.Name}'
            """);

        (await tenant.Operator.PutAsync($"{SchedulesPath}/one-more", BuildScheduleBody(new() { ["cron"] = "0 3 * * *" }))).ShouldBeProblem(422, "schedules_full");
        (await tenant.Operator.PutAsync($"{SchedulesPath}/s-1", BuildScheduleBody(new() { ["cron"] = "0 4 * * *" }))).Status.ShouldBe(200);

        await tenant.Admin.PutAsync("/api/v1/accounts/triage", new { kind = "agent", runbooks = new[] { "rb-other" } });
        var token = (await tenant.Admin.PostAsync("/api/v1/accounts/triage/tokens", null))["secret"].GetString();
        var aiAgent = fixture.Host.CreateClient(token);
        (await aiAgent.PutAsync($"{SchedulesPath}/s-1", BuildScheduleBody(new() { ["cron"] = "0 5 * * *" }))).ShouldBeProblem(403, "person_required");
        (await aiAgent.PostAsync($"{SchedulesPath}/s-1/run", null)).ShouldBeProblem(403, "account_scope");
    }

    [Fact]
    public async Task Schedule_WhenDue_StartsSession()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var soon = DateTime.UtcNow.AddSeconds(5);
        var cron = string.Create(CultureInfo.InvariantCulture, $"{soon.Second} {soon.Minute} {soon.Hour} * * *");
        (await tenant.Operator.PutAsync($"{SchedulesPath}/soon", BuildScheduleBody(new() { ["cron"] = cron, ["reason"] = "to see it run" }))).Status.ShouldBe(201);

        var run = await WaitForFirstScheduledRunAsync(tenant);

        run.GetProperty("outcome").GetString().ShouldBe("started", run.GetRawText());
        var session = await tenant.Viewer.GetAsync($"/api/v1/executions/{run.GetProperty("session_id")}");
        session["requested_by"].GetString().ShouldBe("schedule:soon");
        session["origin"].GetProperty("reason").GetString().ShouldBe("to see it run");
        (await tenant.Viewer.GetAsync($"{SchedulesPath}/soon"))["last_run"].GetProperty("session_id").GetInt64().ShouldBe(session["session_id"].GetInt64());
    }

    [Fact]
    public async Task RunSchedule_Manually_StartsOneSessionAsCallerPerKey()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        await tenant.Operator.PutAsync($"{SchedulesPath}/nightly", BuildScheduleBody(new() { ["cron"] = "0 3 * * *" }));
        (await tenant.Operator.PostAsync($"{SchedulesPath}/nightly/pause", new { })).ShouldHaveFieldError("reason");
        var paused = await tenant.Operator.PostAsync($"{SchedulesPath}/nightly/pause", new { reason = "storage" });
        (paused["paused"].GetProperty("by").GetString(), paused["next"].GetArrayLength()).ShouldBe(("otto", 0));

        var first = await tenant.CreateClient("olga", "operator").PostAsync($"{SchedulesPath}/nightly/run", null, ("Idempotency-Key", "k-1"));
        var retry = await tenant.CreateClient("olga", "operator").PostAsync($"{SchedulesPath}/nightly/run", null, ("Idempotency-Key", "k-1"));

        first.Status.ShouldBe(201, first.Text);
        retry["session_id"].GetInt64().ShouldBe(first["session_id"].GetInt64());
        (await tenant.Viewer.GetAsync(first.Headers["Location"]))["requested_by"].GetString().ShouldBe("olga");
        (await tenant.Operator.PostAsync($"{SchedulesPath}/nightly/run", null)).ShouldBeProblem(409, "schedule_running");
        (await tenant.Operator.PostAsync($"{SchedulesPath}/nightly/resume", null))["paused"].ValueKind.ShouldBe(JsonValueKind.Null);
        (await tenant.Viewer.GetAsync($"{SchedulesPath}/nightly/runs"))["items"][0].GetProperty("by").GetString().ShouldBe("olga");
    }

    // There is no event to wait for, so poll the schedule's run list until the first run appears.
    private static async Task<JsonElement> WaitForFirstScheduledRunAsync(TestTenant tenant)
    {
        var poller = new Poller(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(200));
        var runs = await poller.ReadUntilAsync(
            () => tenant.Viewer.GetAsync($"{SchedulesPath}/soon/runs"), page => page["items"].GetArrayLength() > 0, "the schedule's first run");
        return runs["items"][0];
    }

    private static Dictionary<string, object?> BuildScheduleBody(Dictionary<string, object?> fields) =>
        new Dictionary<string, object?> { ["runbook_id"] = "rb-harmless", ["environment_profile"] = "dev-flex" }
            .Where(f => !fields.ContainsKey(f.Key)).Concat(fields).ToDictionary(f => f.Key, f => f.Value);
}
