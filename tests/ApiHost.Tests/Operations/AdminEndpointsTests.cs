using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Operations;

[Collection(ApiCollection.Name)]
public sealed class AdminEndpointsTests(ApiFixture fixture)
{
    private const string FlagsPath = "/api/v1/feature-flags";

    [Fact]
    public async Task PutFlag_TenantScope_AffectsOnlyThatTenant()
    {
        var (tenant, other) = (fixture.CreateTenant(), fixture.CreateTenant());
        var updated = await tenant.Admin.PutAsync($"{FlagsPath}/ui.task_workspace.enabled", new { enabled = false, scope = "tenant", reason = "r" });
        updated.Status.ShouldBe(200, updated.Text);
        updated["enabled"].GetBoolean().ShouldBeFalse();
        foreach (var field in new[] { "name", "enabled", "scope", "updated_by", "updated_at" })
            updated.Json.TryGetProperty(field, out _).ShouldBeTrue(field);
        updated["updated_by"].GetString().ShouldBe("ada");
        (await IsFlagEnabledAsync(tenant, "ui.task_workspace.enabled")).ShouldBeFalse();
        (await IsFlagEnabledAsync(other, "ui.task_workspace.enabled")).ShouldBeTrue();
        (await tenant.Admin.PutAsync($"{FlagsPath}/nonsense", new { enabled = true, reason = "r" })).ShouldBeProblem(404, "not_found");
        (await tenant.Admin.PutAsync($"{FlagsPath}/ui.task_workspace.enabled", new { enabled = "yes", reason = "r" })).ShouldHaveFieldError("enabled");
        (await tenant.Admin.PutAsync($"{FlagsPath}/ui.task_workspace.enabled", new { enabled = true, scope = "world", reason = "r" })).ShouldHaveFieldError("scope");
    }

    [Fact]
    public async Task PutFlag_GlobalScopeWithTenantOverride_ReturnsGlobalValueWithNote()
    {
        var tenant = new TestTenant(fixture.Host, "demo");
        await tenant.Admin.PutAsync($"{FlagsPath}/ui.task_workspace.enabled", new { enabled = false, reason = "r" });

        var updated = await tenant.Admin.PutAsync($"{FlagsPath}/ui.task_workspace.enabled", new { enabled = true, scope = "global", reason = "r" });

        updated["scope"].GetString().ShouldBe("global");
        updated["enabled"].GetBoolean().ShouldBeTrue();
        updated["note"].GetString()!.ShouldContain("still off");
        (await IsFlagEnabledAsync(tenant, "ui.task_workspace.enabled")).ShouldBeFalse();

        var tenantOverride = await tenant.Admin.PutAsync($"{FlagsPath}/ui.task_workspace.enabled", new { enabled = true });
        tenantOverride.Text.ShouldNotContain("note");
        (await IsFlagEnabledAsync(tenant, "ui.task_workspace.enabled")).ShouldBeTrue();
        (await tenant.Auditor.GetAsync("/api/v1/audit")).Text.ShouldContain("on (tenant): no reason given");
    }

    [Fact]
    public async Task WorkerOrchestrationFlag_Off_RunsSessionsInProcess()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        await tenant.Admin.PutAsync($"{FlagsPath}/worker_orchestration.enabled", new { enabled = false, reason = "r" });
        var id = await tenant.StartSessionAsync("rb-harmless");
        var session = await tenant.Viewer.WaitForStateAsync(id, "completed", "failed", "paused");
        session.GetProperty("state").GetString().ShouldBe("completed", session.ToString());
        session.GetProperty("transport_channel").GetString().ShouldBe("in_process");
    }

    [Fact]
    public async Task F05_Backout_ActiveSessions_CancelsThemAndDisablesWorkers()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveGatedRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        var running = await tenant.StartSessionAsync("rb-gated", "INC-1");
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForStateAsync(running, "waiting_for_approval");
        await tenant.SaveRunbookAsync(
            "rb-mars",
            "  - name: A\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n",
            "worker_requirements: {capabilities: [mars]}\n"
        );
        var queued = await tenant.StartSessionAsync("rb-mars", "INC-2");
        (await tenant.Admin.PostAsync("/api/v1/admin/backout", new { })).ShouldHaveFieldError("reason");
        (await tenant.Operator.PostAsync("/api/v1/admin/backout", new { reason = "r" })).ShouldBeProblem(403, "forbidden");
        var response = await tenant.Admin.PostAsync("/api/v1/admin/backout", new { reason = "faulty release" }, ("Idempotency-Key", "backout-1"));
        response.Status.ShouldBe(200, response.Text);
        response["cancelled"].GetInt32().ShouldBe(2);
        response["drained_queue"].GetInt32().ShouldBe(1);
        response["draining_workers"].GetInt32().ShouldBeGreaterThanOrEqualTo(1);
        foreach (var id in new[] { running, queued })
        {
            var session = await tenant.Viewer.GetAsync($"/api/v1/executions/{id}");
            session["state"].GetString().ShouldBe("cancelled");
            session["reason"].GetString().ShouldBe("backout");
        }

        (await IsFlagEnabledAsync(tenant, "worker_orchestration.enabled")).ShouldBeFalse();
        (await tenant.Viewer.GetAsync($"/api/v1/workers/{worker.Id}"))["state"].GetString().ShouldBe("draining");
        var again = await tenant.Admin.PostAsync("/api/v1/admin/backout", new { reason = "faulty release" }, ("Idempotency-Key", "backout-1"));
        again.Text.ShouldBe(response.Text);
        again.Headers["Idempotent-Replayed"].ShouldBe("true");
    }

    [Fact]
    public async Task GetAudit_AfterActions_ListsActorsForAuditorsOnly()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        await tenant.Operator.PostAsync($"/api/v1/executions/{id}/cancel", new { reason = "r" });
        (await tenant.Admin.GetAsync("/api/v1/audit")).ShouldBeProblem(403, "forbidden");
        var page = await tenant.Auditor.GetAsync("/api/v1/audit?limit=200");
        page.Status.ShouldBe(200, page.Text);
        foreach (var field in new[] { "at", "actor", "tenant", "action", "object", "outcome", "ip", "trace_id" })
            page["items"][0].TryGetProperty(field, out _).ShouldBeTrue(field);
        page["items"].EnumerateArray().Select(e => e.GetProperty("tenant").GetString()).Distinct().ShouldBe([tenant.Name]);
        var cancelled = page["items"].EnumerateArray().Single(e => e.GetProperty("action").GetString() == "session.cancel");
        cancelled.GetProperty("actor").GetString().ShouldBe("otto");
        cancelled.GetProperty("ip").GetString().ShouldBe("127.0.0.1");
        var first = await tenant.Auditor.GetAsync("/api/v1/audit?limit=1");
        var next = await tenant.Auditor.GetAsync($"/api/v1/audit?limit=1&cursor={first["next_cursor"].GetString()}");
        next["items"][0].ToString().ShouldNotBe(first["items"][0].ToString());
        (await tenant.Auditor.GetAsync("/api/v1/audit?cursor=!")).ShouldHaveFieldError("cursor");
    }

    private static async Task<bool> IsFlagEnabledAsync(TestTenant tenant, string flag) =>
        (await tenant.Viewer.GetAsync(FlagsPath))["items"]
            .EnumerateArray()
            .Single(f => f.GetProperty("name").GetString() == flag)
            .GetProperty("enabled")
            .GetBoolean();
}
