using Cavra.Actors.ApiHost.Tests.Support;
using static Cavra.Actors.ApiHost.Tests.Assurance.AssuranceHost;

namespace Cavra.Actors.ApiHost.Tests.Assurance;

public sealed class AssuranceErrorTests(AssuranceHost host) : IClassFixture<AssuranceHost>
{
    private static readonly Dictionary<string, string> Examples = new()
    {
        ["/saas/operating-automation"] = """{"tenant_id":"t","automation_status":"ready","required_checks":["a"],"blockers":null}""",
        ["/saas/operating-automation/worker-handoff"] =
            """{"tenant_id":"t","worker_mode":"live","worker_targets":["a"],"blockers":["b"],"handoff_status":"ready"}""",
        [Drills + "/deliver"] =
            """{"schedule_id":"s","provider":"webhook","force":true,"retries":0,"timeout_seconds":1,"routing_policy":{"owner_routes":{"o":{"providers":["slack"]}}}}""",
        [Drills + "/s/acknowledgements"] =
            """{"provider":"slack","acknowledged_by":"rm","acknowledgement_state":"resolved","notes":"n","plan_id":"p"}""",
        [Drills + "/acknowledgements/bulk"] =
            """{"acknowledged_by":"rm","acknowledgement_state":"resolved","routes":[{"schedule_id":"s","provider":"slack"}]}""",
        [Drills + "/acknowledgements/audit-package"] = """{"schedule_id":"s","provider":"slack","owner":"o","generated_by":"g"}""",
        [Audits] = """{"delivery_provider":"webhook","cadence":"hourly","schedule_ref":"r","retries":0,"timeout_seconds":1}""",
        [Audits + "/retry-plan"] =
            """{"generated_by":"g","retry_policy":{"max_retry_attempts":3,"retry_delay_minutes":15,"backoff_multiplier":2.0}}""",
        [Audits + "/worker-run"] =
            """{"dry_run":true,"execute":false,"schedule":{"interval_minutes":60,"enabled":true},"max_retry_deliveries":5,"retry_policy":{"retry_delay_minutes":0}}""",
        [Audits + "/worker-health-alerts/deliver"] =
            """{"provider":"webhook","expected_interval_minutes":30,"suppression_window_minutes":60,"force":false,"max_alerts":20,"retries":0,"timeout_seconds":1}""",
        [Audits + "/worker-health-alerts/h/acknowledgements"] = """{"provider":"slack","acknowledged_by":"rm"}""",
        [Audits + "/retry-plans/r/acknowledgements"] = """{"provider":"slack","acknowledged_by":"rm","delivery_id":"d","audit_id":"a"}""",
    };

    public static TheoryData<string> Paths { get; } = [.. Examples.Keys];

    /// <summary>
    /// Sends mutations of a valid body: 10,000 per endpoint with <c>CAVRA_NIGHTLY=1</c>. The failure message includes the seed.
    /// </summary>
    [Theory]
    [MemberData(nameof(Paths))]
    public async Task GeneratedBody_IsAnswered2xxOr4xx(string path)
    {
        var seed = Environment.TickCount;
        var bodies = Enumerable
            .Range(0, Environment.GetEnvironmentVariable("CAVRA_NIGHTLY") == "1" ? 10_000 : 150)
            .Select(n => new BodyMaker(new Random(seed + n)).Make(Examples[path]));
        var client = host.NewTenant().Operator;
        await Parallel.ForEachAsync(bodies, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (body, _) =>
        {
            var answer = await client.PostRaw(path, body);
            answer.Status.ShouldBeInRange(200, 499, $"seed {seed}: {body}\n{answer.Text}");
            if (answer.Status >= 400) answer["detail"].GetString().ShouldNotBeNullOrEmpty();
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
    [InlineData("/acknowledgements/bulk", """{"acknowledged_by":"rm","routes":[]}""", 400, "routes must be a list of 1 to 100 objects")]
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
    public async Task WrongRequest_HasItsDetail(string path, string body, int status, string detail)
    {
        var answer = await host.NewTenant().Operator.PostRaw(Drills + path, body);
        (answer.Status, answer.Type).ShouldBe((status, "application/json"), answer.Text);
        answer["detail"].GetString()!.ShouldContain(detail);
    }

    [Theory]
    [InlineData("?limit=0")]
    [InlineData("?limit=x")]
    [InlineData("?offset=-1")]
    [InlineData("?delivery_success=maybe")]
    [InlineData("/acknowledgements/audit-delivery/worker-health?expected_interval_minutes=0")]
    public async Task WrongQuery_Is400(string query) => (await host.NewTenant().Operator.Get(Drills + query)).Status.ShouldBe(400);

    [Fact]
    public async Task BulkWithOneUnknownSchedule_KeepsNothing()
    {
        var tenant = host.NewTenant();
        await tenant.Post(Drills + "/deliver", new { schedule_id = await tenant.Schedule("known"), provider = "webhook" });
        var routes = new[] { new { schedule_id = "known", provider = "webhook" }, new { schedule_id = "unknown", provider = "webhook" } };
        (await tenant.Operator.Post(Drills + "/acknowledgements/bulk", new { acknowledged_by = "rm", routes })).Status.ShouldBe(404);
        (await tenant.Get(Drills + "/dashboard")).GetProperty("acknowledgement_count").GetInt32().ShouldBe(0);
    }

    [Fact]
    public async Task Viewers_AreNotToldWhereConnectorsAre()
    {
        var tenant = host.NewTenant();
        foreach (var path in new[] { Drills + "/deliver", Audits, Audits + "/worker-health-alerts/deliver", Audits + "/worker-run" })
            await tenant.Post(path, new { });
        var viewer = host.Host.Client(host.Host.Token("vera", tenant.Name, "viewer"));
        string[] places =
        [
            Drills, Drills + "/dashboard", Audits + "/worker-health", Audits + "/worker-health-alerts", Audits + "/worker-health-alert-dashboard",
            Audits + "/worker-runs", Audits + "/worker-dashboard",
        ];
        foreach (var place in places)
        {
            var answer = await viewer.Get(place);
            answer.Status.ShouldBe(200, answer.Text);
            answer.Text.ShouldNotContain(host.Receiver.Target, customMessage: place);
        }

        (await tenant.Operator.Get(Drills)).Text.ShouldContain(host.Receiver.Target);
    }

    [Fact]
    public async Task OtherTenantsEvidence_IsNotThere()
    {
        await host.NewTenant().Post(Drills + "/deliver", new { provider = "webhook" });
        (await host.NewTenant().Get(Drills)).GetProperty("total").GetInt32().ShouldBe(0);
    }

    [Fact]
    public async Task SaasCalls_AreOpen_AndNamePathsOfSecrets()
    {
        var anyone = host.Host.Client(null);
        (await anyone.Get("/saas/control-plane/contract"))["schema_version"].GetString().ShouldBe("cavra.saas_control_plane.contract.v1");
        (await anyone.Post("/saas/operating-automation/worker-handoff", new { tenant_id = "t" })).Status.ShouldBe(200);
        (await anyone.Post("/saas/operating-automation/worker-handoff", new { tenant_id = "t", a = new { b = new[] { "xoxb-0123456789abcdef" } } }))[
            "detail"
        ]
            .GetString()!
            .ShouldContain("payload.a.b[0]");
        (await anyone.Send(HttpMethod.Post, "/saas/operating-automation", new StringContent("7", Encoding.UTF8, "application/json"))).Status.ShouldBe(
            422
        );
    }
}

/// <summary>Tests that nothing is delivered or stored when no notification provider is configured.</summary>
[Collection(ApiCollection.Name)]
public sealed class NoConnectorTests(ApiFixture fixture)
{
    [Theory]
    [InlineData("/deliver")]
    [InlineData("/acknowledgements/audit-delivery")]
    [InlineData("/acknowledgements/audit-delivery/worker-health-alerts/deliver")]
    public async Task Delivery_Is400_AndKeepsNothing(string path)
    {
        var client = fixture.NewTenant().Operator;
        (await client.Post(Drills + path, new { }))["detail"].GetString()!.ShouldContain("not configured");
        (await client.Get(Drills))["total"].GetInt32().ShouldBe(0);
    }
}
