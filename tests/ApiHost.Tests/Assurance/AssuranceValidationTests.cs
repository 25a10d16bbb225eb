using Cavra.Actors.ApiHost.Tests.Support;
using static Cavra.Actors.ApiHost.Tests.Assurance.AssuranceServerFixture;

namespace Cavra.Actors.ApiHost.Tests.Assurance;

public sealed class AssuranceValidationTests(AssuranceServerFixture fixture) : IClassFixture<AssuranceServerFixture>
{
    private static readonly Dictionary<string, string> ValidBodiesByPath = new()
    {
        ["/saas/operating-automation"] = """{"tenant_id":"t","automation_status":"ready","required_checks":["a"],"blockers":null}""",
        ["/saas/operating-automation/worker-handoff"] =
            """{"tenant_id":"t","worker_mode":"live","worker_targets":["a"],"blockers":["b"],"handoff_status":"ready"}""",
        [DrillsPath + "/deliver"] =
            """{"schedule_id":"s","provider":"webhook","force":true,"retries":0,"timeout_seconds":1,"routing_policy":{"owner_routes":{"o":{"providers":["slack"]}}}}""",
        [DrillsPath + "/s/acknowledgements"] =
            """{"provider":"slack","acknowledged_by":"rm","acknowledgement_state":"resolved","notes":"n","plan_id":"p"}""",
        [DrillsPath + "/acknowledgements/bulk"] =
            """{"acknowledged_by":"rm","acknowledgement_state":"resolved","routes":[{"schedule_id":"s","provider":"slack"}]}""",
        [DrillsPath + "/acknowledgements/audit-package"] = """{"schedule_id":"s","provider":"slack","owner":"o","generated_by":"g"}""",
        [AuditsPath] = """{"delivery_provider":"webhook","cadence":"hourly","schedule_ref":"r","retries":0,"timeout_seconds":1}""",
        [AuditsPath + "/retry-plan"] =
            """{"generated_by":"g","retry_policy":{"max_retry_attempts":3,"retry_delay_minutes":15,"backoff_multiplier":2.0}}""",
        [AuditsPath + "/worker-run"] =
            """{"dry_run":true,"execute":false,"schedule":{"interval_minutes":60,"enabled":true},"max_retry_deliveries":5,"retry_policy":{"retry_delay_minutes":0}}""",
        [AuditsPath + "/worker-health-alerts/deliver"] =
            """{"provider":"webhook","expected_interval_minutes":30,"suppression_window_minutes":60,"force":false,"max_alerts":20,"retries":0,"timeout_seconds":1}""",
        [AuditsPath + "/worker-health-alerts/h/acknowledgements"] = """{"provider":"slack","acknowledged_by":"rm"}""",
        [AuditsPath + "/retry-plans/r/acknowledgements"] = """{"provider":"slack","acknowledged_by":"rm","delivery_id":"d","audit_id":"a"}""",
    };

    public static TheoryData<string> Paths { get; } = [.. ValidBodiesByPath.Keys];

    /// <summary>
    /// Sends mutations of a valid body: 10,000 per endpoint with <c>CAVRA_NIGHTLY=1</c>. The failure message includes the seed.
    /// </summary>
    [Theory]
    [MemberData(nameof(Paths))]
    public async Task Post_MutatedBody_NeverReturns5xx(string path)
    {
        var seed = Environment.TickCount;
        var bodies = Enumerable
            .Range(0, NightlyRun.IsActive ? 10_000 : 150)
            .Select(n => new JsonBodyMutator(new Random(seed + n)).Mutate(ValidBodiesByPath[path]));
        var client = fixture.CreateTenant().Operator;
        await Parallel.ForEachAsync(bodies, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (body, _) =>
        {
            var response = await client.PostRawAsync(path, body);
            response.Status.ShouldBeInRange(200, 499, $"seed {seed}: {body}\n{response.Text}");
            if (response.Status >= 400) response["detail"].GetString().ShouldNotBeNullOrEmpty();
        });
    }

    [Theory]
    [InlineData("/deliver", """{"provider":"pigeon"}""", 400, "provider must be")]
    [InlineData("/deliver", """{"retries":"2"}""", 400, "retries must be an integer")]
    [InlineData("/deliver", """{"force":"yes"}""", 400, "force must be true or false")]
    [InlineData("/deliver", """{"provider":"pagerduty"}""", 400, "not configured")]
    [InlineData("/deliver", """{"routing_policy":{"api_key":"x"}}""", 400, "sensitive field is not allowed here: payload.routing_policy.api_key")]
    [InlineData("/deliver", "[]", 422, "object")]
    [InlineData("/deliver", "{", 422, "JSON")]
    [InlineData("/s1/acknowledgements", """{"provider":"slack","acknowledged_by":"rm"}""", 404, "schedule")]
    [InlineData("/s1/acknowledgements", """{"acknowledged_by":"rm"}""", 400, "provider is required")]
    [InlineData(
        "/s1/acknowledgements",
        """{"provider":"slack","acknowledged_by":"rm","notes":"ghp_0123456789abcdefghijkl"}""",
        400,
        "sensitive value is not allowed here: payload.notes"
    )]
    [InlineData("/acknowledgements/bulk", """{"acknowledged_by":"rm","routes":[]}""", 400, "routes ... 1 to 100")]
    [InlineData("/acknowledgements/audit-delivery/worker-run", """{"dry_run":true,"execute":true}""", 400, "dry_run and execute")]
    [InlineData(
        "/acknowledgements/audit-delivery/worker-run",
        """{"max_retry_deliveries":26}""",
        400,
        "max_retry_deliveries must be an integer from 1 to 25"
    )]
    [InlineData(
        "/acknowledgements/audit-delivery/worker-health-alerts/x/acknowledgements",
        """{"provider":"slack","acknowledged_by":"rm"}""",
        404,
        "health report"
    )]
    [InlineData(
        "/acknowledgements/audit-delivery/retry-plans/x/acknowledgements",
        """{"provider":"slack","acknowledged_by":"rm","acknowledgement_state":"acknowledged"}""",
        400,
        "acknowledgement_state must be one of"
    )]
    public async Task Post_InvalidRequest_ReturnsErrorWithDetail(string path, string body, int status, string detail)
    {
        var response = await fixture.CreateTenant().Operator.PostRawAsync(DrillsPath + path, body);
        (response.Status, response.Type).ShouldBe((status, "application/json"), response.Text);
        response["detail"].GetString().ShouldMention(detail);
    }

    [Theory]
    [InlineData("?limit=0", "limit")]
    [InlineData("?limit=x", "limit")]
    [InlineData("?limit=1&limit=2", "limit")]
    [InlineData("?offset=-1", "offset")]
    [InlineData("?delivery_success=maybe", "delivery_success")]
    [InlineData("?cadence=a%07b", "cadence")]
    [InlineData("?colour=red&limit=501", "limit")]
    [InlineData("/dashboard?limit=1", "limit")]
    [InlineData("/schedules/unknown?limit=1", "limit")]
    [InlineData("/acknowledgements/audit-delivery/worker-health?expected_interval_minutes=0", "expected_interval_minutes")]
    public async Task Get_InvalidQuery_ReturnsPlainErrorForFirstField(string query, string field)
    {
        var response = await fixture.CreateTenant().Operator.GetAsync(DrillsPath + query);
        (response.Status, response.Type).ShouldBe((400, "application/json"), response.Text);
        response["code"].GetString().ShouldBe("validation_failed");
        response["detail"].GetString()!.Split(' ')[0].ShouldBe(field);
    }

    [Fact]
    public async Task Get_BlankPaddedOrCapitalizedValues_AreAccepted()
    {
        var list = await fixture.CreateTenant().GetJsonAsync(DrillsPath + "?provider=&offset=%20&limit=%20%2B7&delivery_success=TRUE");
        list.GetProperty("limit").GetInt32().ShouldBe(7);
    }

    [Fact]
    public async Task BulkAcknowledge_OneUnknownSchedule_StoresNothing()
    {
        var tenant = fixture.CreateTenant();
        await tenant.PostJsonAsync(DrillsPath + "/deliver", new { schedule_id = await tenant.CreateDueScheduleAsync("known"), provider = "webhook" });
        var routes = new[] { new { schedule_id = "known", provider = "webhook" }, new { schedule_id = "unknown", provider = "webhook" } };
        (await tenant.Operator.PostAsync(DrillsPath + "/acknowledgements/bulk", new { acknowledged_by = "rm", routes })).Status.ShouldBe(404);
        (await tenant.GetJsonAsync(DrillsPath + "/dashboard")).GetProperty("acknowledgement_count").GetInt32().ShouldBe(0);
    }

    [Fact]
    public async Task Get_AsViewer_HidesProviderAddresses()
    {
        var tenant = fixture.CreateTenant();
        foreach (var path in new[] { DrillsPath + "/deliver", AuditsPath, AuditsPath + "/worker-health-alerts/deliver", AuditsPath + "/worker-run" })
            await tenant.PostJsonAsync(path, new { });
        var viewer = fixture.Host.CreateClient(fixture.Host.CreateToken("vera", tenant.Name, "viewer"));
        string[] readPaths =
        [
            DrillsPath, DrillsPath + "/dashboard", AuditsPath + "/worker-health", AuditsPath + "/worker-health-alerts", AuditsPath + "/worker-health-alert-dashboard",
            AuditsPath + "/worker-runs", AuditsPath + "/worker-dashboard",
        ];
        foreach (var readPath in readPaths)
        {
            var response = await viewer.GetAsync(readPath);
            response.Status.ShouldBe(200, response.Text);
            response.Text.ShouldNotContain(fixture.Receiver.Target, customMessage: readPath);
        }

        (await tenant.Operator.GetAsync(DrillsPath)).Text.ShouldContain(fixture.Receiver.Target);
    }

    [Fact]
    public async Task ListEvidence_OtherTenant_ReturnsNothing()
    {
        await fixture.CreateTenant().PostJsonAsync(DrillsPath + "/deliver", new { provider = "webhook" });
        (await fixture.CreateTenant().GetJsonAsync(DrillsPath)).GetProperty("total").GetInt32().ShouldBe(0);
    }

    [Fact]
    public async Task SaasEndpoints_AnonymousCaller_AreServedAndReportPathsOfSecrets()
    {
        var anonymous = fixture.Host.CreateClient(null);
        (await anonymous.GetAsync("/saas/control-plane/contract"))["schema_version"].GetString().ShouldBe("cavra.saas_control_plane.contract.v1");
        (await anonymous.PostAsync("/saas/operating-automation/worker-handoff", new { tenant_id = "t" })).Status.ShouldBe(200);
        (await anonymous.PostAsync("/saas/operating-automation/worker-handoff", new { tenant_id = "t", a = new { b = new[] { "xoxb-0123456789abcdef" } } }))[
            "detail"
        ]
            .GetString()!
            .ShouldContain("payload.a.b[0]");
        (await anonymous.SendAsync(HttpMethod.Post, "/saas/operating-automation", new StringContent("7", Encoding.UTF8, "application/json"))).Status.ShouldBe(
            422
        );
    }
}

/// <summary>Tests that nothing is delivered or stored when no notification provider is configured.</summary>
[Collection(ApiCollection.Name)]
public sealed class AssuranceWithoutProviderTests(ApiFixture fixture)
{
    [Theory]
    [InlineData("/deliver")]
    [InlineData("/acknowledgements/audit-delivery")]
    [InlineData("/acknowledgements/audit-delivery/worker-health-alerts/deliver")]
    public async Task Deliver_NoProviderConfigured_FailsAndStoresNothing(string path)
    {
        var client = fixture.CreateTenant().Operator;
        (await client.PostAsync(DrillsPath + path, new { }))["detail"].GetString()!.ShouldContain("not configured");
        (await client.GetAsync(DrillsPath))["total"].GetInt32().ShouldBe(0);
    }
}
