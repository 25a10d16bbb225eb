using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ApiHost.Tests.Assurance;

[Collection(ApiCollection.Name)]
public sealed class HandoffEndpointsTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/handoffs";

    [Theory]
    [InlineData("live", 0)]
    [InlineData("shadow", 1)]
    public async Task CreateHandoff_CheckSessionCompletes_BecomesReady(string mode, int differences)
    {
        var tenant = fixture.CreateTenant();
        // With this flag off, sessions run in the server process, which executes no commands in these tests.
        (
            await tenant.Admin.PutAsync(
                "/api/v1/feature-flags/worker_orchestration.enabled",
                new
                {
                    enabled = false,
                    scope = "tenant",
                    reason = "test",
                }
            )
        ).Status.ShouldBe(200);
        await tenant.Approver.GetAsync("/api/v1/executions");
        await tenant.SaveRunbookAsync(
            "rb-check-billing-monitoring",
            $"  - name: Look\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n    critical: {(differences > 0 ? "true" : "false")}\n"
        );
        var accepted = await tenant.Operator.PostAsync(
            BasePath,
            new
            {
                tenant_id = "t",
                worker_mode = mode,
                deployment_environment = "dev",
                worker_targets = new[] { "billing_monitoring" },
            }
        );
        accepted.Status.ShouldBe(201, accepted.Text);
        (accepted["handoff_status"].GetString(), accepted["worker_mode"].GetString(), accepted["checks"].GetArrayLength()).ShouldBe(
            ("planned", mode, 1)
        );
        var id = accepted["handoff_id"].GetString()!;
        accepted.Headers["Location"].ShouldBe($"{BasePath}/{id}");

        var check = await WaitForFirstCheckRunAsync(tenant, id);
        var session = await tenant.Operator.WaitForStateAsync(check.GetProperty("last_session_id").GetInt64(), "completed");
        session.GetProperty("ticket_id").GetString().ShouldBe($"{id}-billing_monitoring");
        var ready = await tenant.Operator.GetAsync($"{BasePath}/{id}");
        (ready["handoff_status"].GetString(), ready["checks"][0].GetProperty("differences").GetArrayLength()).ShouldBe(
            ("ready", differences),
            ready.Text
        );

        (await tenant.Operator.DeleteAsync($"{BasePath}/{id}"))["checks"][0].GetProperty("next_run_at").ValueKind.ShouldBe(JsonValueKind.Null);
        (await tenant.Operator.GetAsync(BasePath))["items"].GetArrayLength().ShouldBe(0);
    }

    [Fact]
    public async Task LiveCheck_SessionEnds_RecordsEvidence()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-check-closeout-retry", "  - name: Look\n    command: [\"/bin/false\"]\n    confidence_score: 0.99\n");
        var handoff = new { worker_mode = "live", deployment_environment = "dev", required_checks = new[] { "closeout_retry" }, interval_minutes = 10_080 };
        var id = (await tenant.Operator.PostAsync(BasePath, handoff))["handoff_id"].GetString()!;
        var check = await WaitForFirstCheckRunAsync(tenant, id);
        await tenant.Operator.PostAsync($"/api/v1/executions/{check.GetProperty("last_session_id").GetInt64()}/cancel", new { reason = "test" });

        // The evidence must appear without any request for the handoff.
        var row = await WaitForEvidenceAsync(tenant, id);
        (row.GetProperty("handoff_status").GetString(), row.GetProperty("blocked_count").GetInt32()).ShouldBe(("blocked", 1));
    }

    [Fact]
    public async Task CreateHandoff_ContractDocument_StoresItsFields()
    {
        const string Body =
            """{"schema_version":"cavra.saas_control_plane.request.v1","operation":"saas_operating_automation_worker_handoff","tenant_id":"t","requested_by":"console","private_implementation_required":true,"payload":{"deployment_environment":"dev","worker_mode":"dry_run","required_checks":["a","b"],"worker_targets":["a"],"scheduler_ref":"nightly","evidence_sink_ref":"vault","retry_policy_ref":"twice","worker_owner":"ann","handoff_boundary":"x"}}""";
        var tenant = fixture.CreateTenant();
        var accepted = await tenant.Operator.PostRawAsync(BasePath, Body);
        accepted.Status.ShouldBe(201, accepted.Text);
        var handoff = await tenant.Operator.GetAsync(accepted.Headers["Location"]);
        string[] names = ["requested_by", "scheduler_ref", "evidence_sink_ref", "retry_policy_ref", "worker_owner", "handoff_status"];
        names.Select(name => handoff[name].GetString()).ShouldBe(["console", "nightly", "vault", "twice", "ann", "blocked"]);
        handoff["checks"].EnumerateArray().Select(c => c.GetProperty("name").GetString()).ShouldBe(["a", "b"]);
        handoff["checks"][1].GetProperty("detail").GetString().ShouldMention("required ... not listed ... worker_targets");
    }

    [Theory]
    [InlineData("""{"worker_mode":"live","worker_targets":["a"],"blockers":["owner pending"]}""", "The handoff is blocked: owner pending.")]
    [InlineData("""{"worker_mode":"live","required_checks":["a"],"handoff_status":"blocked"}""", "The handoff is blocked.")]
    public async Task CreateHandoff_Blocked_SchedulesNoLiveCheck(string body, string detail)
    {
        var tenant = fixture.CreateTenant();
        var accepted = await tenant.Operator.PostRawAsync(BasePath, body);
        accepted.Status.ShouldBe(201, accepted.Text);
        accepted["handoff_status"].GetString().ShouldBe("blocked");
        var check = accepted["checks"].EnumerateArray().ShouldHaveSingleItem();
        (check.GetProperty("status").GetString(), check.GetProperty("detail").GetString()).ShouldBe(("blocked", detail));
        check.GetProperty("next_run_at").ValueKind.ShouldBe(JsonValueKind.Null);
    }

    [Fact]
    public async Task DryRunCheck_MissingRunbook_IsBlockedWithDetail()
    {
        var tenant = fixture.CreateTenant();
        var id = (
            await tenant.Operator.PostAsync(
                BasePath,
                new
                {
                    worker_mode = "dry_run",
                    deployment_environment = "dev",
                    worker_targets = new[] { "nothing" },
                }
            )
        )["handoff_id"].GetString();
        var check = await WaitForFirstCheckRunAsync(tenant, id!);
        check.GetProperty("status").GetString().ShouldBe("blocked");
        check.GetProperty("detail").GetString()!.ShouldContain("rb-check-nothing");
    }

    [Fact]
    public async Task DryRunCheck_Readiness_RequiresRunbookAndWorker()
    {
        var tenant = fixture.CreateTenant();
        var withoutRunbook = await RunDryRunCheckAsync(tenant, "dashboard_refresh");
        withoutRunbook.GetProperty("detail").GetString()!.ShouldContain("rb-check-dashboard-refresh");
        const string StepsYaml = "  - name: Look\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n";
        await tenant.SaveRunbookAsync("rb-check-dashboard-refresh", StepsYaml);
        await tenant.SaveRunbookAsync("rb-check-worker", StepsYaml);
        var withoutWorker = await RunDryRunCheckAsync(tenant, "dashboard_refresh");
        (withoutWorker.GetProperty("status").GetString(), withoutWorker.GetProperty("detail").GetString()).ShouldBe(("blocked", "No worker is available."));

        await using var worker = await tenant.ConnectWorkerAsync();

        var ready = await RunDryRunCheckAsync(tenant, "dashboard_refresh");
        ready.GetProperty("status").GetString().ShouldBe("ready", ready.ToString());
        var evidence = ready.GetProperty("evidence");
        (evidence.GetProperty("runbook_version").GetInt32(), evidence.GetProperty("worker_id").GetString()).ShouldBe((1, worker.Id));
        var fallback = await RunDryRunCheckAsync(tenant, "closeout_retry");
        fallback.GetProperty("status").GetString().ShouldBe("blocked", "it has no runbook of its own");
        fallback.GetProperty("evidence").GetProperty("worker_id").GetString().ShouldBe(worker.Id);
        var rows = await tenant.Operator.GetAsync(AssuranceServerFixture.DrillsPath + "?metadata_kind=go-backend-rollback-drill-worker-handoff-readiness");
        rows["items"].EnumerateArray().Select(r => r.GetProperty("handoff_status").GetString()).ShouldBe(["blocked", "ready", "blocked", "blocked"]);
    }

    [Theory]
    [InlineData("""{"worker_mode":"unknown"}""", "worker_mode")]
    [InlineData("""{"interval_minutes":0}""", "interval_minutes")]
    [InlineData("""{"worker_targets":[]}""", "worker_targets")]
    [InlineData("""{"surprise":1}""", "surprise")]
    [InlineData("""{"payload":{"worker_mod":"live"}}""", "payload.worker_mod")]
    [InlineData("""{"automation_cadence":"monthly"}""", "automation_cadence")]
    public async Task CreateHandoff_InvalidField_Returns400NamingField(string body, string field) =>
        (await fixture.CreateTenant().Operator.PostRawAsync(BasePath, body)).ShouldHaveFieldError(field);

    private static async Task<JsonElement> RunDryRunCheckAsync(TestTenant tenant, string target)
    {
        var handoff = new { worker_mode = "dry_run", deployment_environment = "dev", worker_targets = new[] { target } };
        var accepted = await tenant.Operator.PostAsync(BasePath, handoff);
        return await WaitForFirstCheckRunAsync(tenant, accepted["handoff_id"].GetString()!);
    }

    private static async Task<JsonElement> WaitForEvidenceAsync(TestTenant tenant, string id)
    {
        var poller = new Poller(TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(20));
        return await poller.ReadUntilAsync(async () =>
        {
            var rows = await tenant.Operator.GetAsync(AssuranceServerFixture.DrillsPath + "?metadata_kind=go-backend-rollback-drill-worker-handoff-readiness");
            return rows["items"].EnumerateArray().FirstOrDefault(r => r.GetProperty("handoff_id").GetString() == id);
        }, row => row.ValueKind == JsonValueKind.Object, $"the evidence of {id}");
    }

    private static async Task<JsonElement> WaitForFirstCheckRunAsync(TestTenant tenant, string id)
    {
        var poller = new Poller(TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(20));
        return await poller.ReadUntilAsync(
            async () => (await tenant.Operator.GetAsync($"{BasePath}/{id}"))["checks"][0],
            check => check.GetProperty("last_run_at").ValueKind != JsonValueKind.Null,
            $"a check of {id} to run");
    }
}
