using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Workers;

[Collection(ApiCollection.Name)]
public sealed class WorkerEndpointsTests(ApiFixture fixture)
{
    private const string WorkersPath = "/api/v1/workers";

    [Fact]
    public async Task ListAndGetWorker_ConnectedWorker_ReturnAllFields()
    {
        var tenant = fixture.CreateTenant();
        await using var worker = await tenant.ConnectWorkerAsync();
        var list = await tenant.Viewer.GetAsync(WorkersPath);
        var listed = list["items"].EnumerateArray().Single(w => w.GetProperty("worker_id").GetString() == worker.Id);
        var details = await tenant.Viewer.GetAsync($"{WorkersPath}/{worker.Id}");
        foreach (
            var field in new[]
            {
                "worker_id",
                "state",
                "reason",
                "capabilities",
                "environments",
                "network_segment",
                "max_concurrency",
                "current_load",
                "sessions",
                "last_heartbeat_at",
                "registered_at",
                "version",
                "transport",
                "sandbox",
                "assignments",
            }
        )
        {
            details.Json.TryGetProperty(field, out _).ShouldBeTrue(field);
            listed.TryGetProperty(field, out _).ShouldBeTrue(field);
        }

        details["state"].GetString().ShouldBe("idle");
        details["transport"].GetString().ShouldBe("websocket");
        details["max_concurrency"].GetInt32().ShouldBe(8);
        details.Text.ShouldNotContain("tenants");
        (await ListWorkerIdsAsync(tenant, "state=idle")).ShouldContain(worker.Id);
        (await ListWorkerIdsAsync(tenant, "state=draining")).ShouldNotContain(worker.Id);
        (await ListWorkerIdsAsync(tenant, "environment=prod&limit=1")).Count.ShouldBe(1);
        (await tenant.Viewer.GetAsync($"{WorkersPath}?state=busy")).ShouldHaveFieldError("state");
        (await tenant.Viewer.GetAsync($"{WorkersPath}?cursor=!")).ShouldHaveFieldError("cursor");
    }

    [Fact]
    public async Task ListWorkers_ExcludesInProcessEngine() => (await ListWorkerIdsAsync(fixture.CreateTenant(), "")).ShouldNotContain("in-process");

    [Fact]
    public async Task B09_DrainWorker_RequiresAdminAndIsIdempotent()
    {
        var tenant = fixture.CreateTenant();
        await using var worker = await tenant.ConnectWorkerAsync();
        (await tenant.Operator.PostAsync($"{WorkersPath}/{worker.Id}/drain", new { reason = "r" })).ShouldBeProblem(403, "forbidden");
        for (var i = 0; i < 2; i++)
        {
            var drained = await tenant.Admin.PostAsync($"{WorkersPath}/{worker.Id}/drain", new { reason = "kernel" });
            drained.Status.ShouldBe(200, drained.Text);
            drained["state"].GetString().ShouldBe("draining");
        }

        var undrained = await tenant.Admin.PostAsync($"{WorkersPath}/{worker.Id}/undrain", new { reason = "done" });
        undrained["state"].GetString().ShouldBe("idle");
        (await tenant.Admin.PostAsync($"{WorkersPath}/{worker.Id}/drain", new { why = "r" })).ShouldHaveFieldError("why");
        (await tenant.Admin.PostAsync($"{WorkersPath}/{worker.Id}/drain", new { }))["reason"].GetString().ShouldBe("drained by ada");
    }

    [Theory]
    [InlineData("drain", "idle")]
    [InlineData("drain/keep", "draining")]
    public async Task DrainWorker_WorkerRestarts_ContinuesOnlyIfKept(string route, string state)
    {
        var tenant = fixture.CreateTenant();
        await using var worker = await tenant.ConnectWorkerAsync();
        (await tenant.Admin.PostAsync($"{WorkersPath}/{worker.Id}/{route}", new { reason = "disk" })).Status.ShouldBe(200);

        (await worker.Http.DeleteAsync($"/api/v1/agent/{worker.Id}")).Status.ShouldBe(200);
        (await worker.Http.PostAsync("/api/v1/agent/register", TestWorker.CreateRegistration())).Status.ShouldBe(200);

        (await tenant.Viewer.GetAsync($"{WorkersPath}/{worker.Id}"))["state"].GetString().ShouldBe(state);
        (await tenant.Admin.PostAsync($"{WorkersPath}/{worker.Id}/undrain", new { }))["state"].GetString().ShouldBe("idle");
    }

    [Fact]
    public async Task UnregisterWorker_NoActiveSessions_FreesNameForNewKey()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveGatedRunbookAsync();
        var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-gated");
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForStateAsync(id, "waiting_for_approval");
        (await tenant.Admin.PostAsync($"{WorkersPath}/{worker.Id}/unregister", new { })).ShouldBeProblem(409, "worker_has_sessions");
        await tenant.Operator.PostAsync($"/api/v1/executions/{id}/cancel", new { reason = "r" });
        await worker.ReceiveFrameAsync("session.cancel");
        await worker.DisposeAsync();

        // Simulate a replacement machine with a new key.
        using var http = TestWorker.CreateHttpClient(fixture.Host, worker.Id, tenant.Name);
        var replacement = new TestApiClient(http);
        (await replacement.PostAsync("/api/v1/agent/register", TestWorker.CreateRegistration())).ShouldBeProblem(403, "worker_mismatch");
        (await tenant.Operator.PostAsync($"{WorkersPath}/{worker.Id}/unregister", new { reason = "r" })).ShouldBeProblem(403, "forbidden");
        var removed = await tenant.Admin.PostAsync($"{WorkersPath}/{worker.Id}/unregister", new { reason = "new machine" });

        (removed.Status, removed["reason"].GetString()).ShouldBe((200, "unregistered"));
        (await ListWorkerIdsAsync(tenant, "")).ShouldNotContain(worker.Id);
        (await replacement.PostAsync("/api/v1/agent/register", TestWorker.CreateRegistration())).Status.ShouldBe(200);
        var entry = (await tenant.Auditor.GetAsync("/api/v1/audit?action=worker.unregister"))["items"].EnumerateArray().ShouldHaveSingleItem();
        (entry.GetProperty("actor").GetString(), entry.GetProperty("detail").GetString()).ShouldBe(("ada", "new machine"));
    }

    [Fact]
    public async Task GetWorker_UnknownOrOtherTenant_Returns404()
    {
        var (tenant, otherTenant) = (fixture.CreateTenant(), fixture.CreateTenant());
        await using var worker = await otherTenant.ConnectWorkerAsync();
        foreach (var id in new[] { worker.Id, "none", "..", "%00x", "a b" })
            (await tenant.Viewer.GetAsync($"{WorkersPath}/{Uri.EscapeDataString(id)}")).Status.ShouldBe(404);
        (await tenant.Admin.PostAsync($"{WorkersPath}/{worker.Id}/drain", new { reason = "r" })).ShouldBeProblem(404, "not_found");
        (await ListWorkerIdsAsync(tenant, "")).ShouldNotContain(worker.Id);
    }

    private static async Task<List<string?>> ListWorkerIdsAsync(TestTenant tenant, string query) =>
        [.. (await tenant.Viewer.GetAsync($"{WorkersPath}?{query}"))["items"].EnumerateArray().Select(w => w.GetProperty("worker_id").GetString())];
}
