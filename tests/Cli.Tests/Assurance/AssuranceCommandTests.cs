using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Assurance;

public sealed class AssuranceCommandTests
{
    private const string DrillsPath = "/runtime/go-pilot/rollback-drill-notifications";
    private const string AuditsPath = DrillsPath + "/acknowledgements/audit-delivery";

    [Fact]
    public async Task AssuranceSubcommands_SendExpectedRequests()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse(
                $"GET {AuditsPath}/worker-health",
                """{"alert_level":"critical","health_id":"gordackhealth-1","alerts":[{"severity":"critical","message":"No run."}],"recommendations":["Run it."]}"""
            )
            .AddResponse(
                $"POST {DrillsPath}/deliver",
                """{"success":true,"plan":{"plan_id":"gordn-1"},"delivery":{"event_id":"payments","deliveries":[{"provider":"slack","success":true,"status_code":200,"attempt_count":1}]}}"""
            )
            .AddResponse($"POST {AuditsPath}", """{"success":false,"delivery":{"deliveries":[{"provider":"splunk","success":false,"error":"HTTP 503"}]}}""")
            .AddResponse(
                $"POST {AuditsPath}/retry-plans/gordackretry-1/acknowledgements",
                """{"acknowledgement":{"provider":"splunk","acknowledgement_state":"accepted"}}"""
            )
            .AddResponse(
                $"POST {AuditsPath}/retry-plan",
                """{"plan":{"retry_plan_id":"gordackretry-1","retry_decisions":[{"delivery_id":"d","provider":"splunk","action":"retry"}]}}"""
            )
            .AddResponse($"POST {AuditsPath}/worker-run", """{"run":{"run_id":"gordackworker-1","status":"completed"},"retry_results":[]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("assurance", "health")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("assurance", "deliver", "drill", "--schedule", "payments", "--force")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("assurance", "deliver", "audit", "--provider", "splunk")).ShouldBe(1, "somebody did not take it");
        (await cli.RunAsync("assurance", "ack", "gordackretry-1", "--provider", "splunk", "--state", "deferred")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("assurance", "plan-retry")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("assurance", "run-worker", "--live", "--interval", "30")).ShouldBe(0, cli.Error);

        api.Requests.Select(r => $"{r.Method} {r.Path} {r.Body}".TrimEnd()).ShouldBe(
        [
            $"GET {AuditsPath}/worker-health",
            $$"""POST {{DrillsPath}}/deliver {"generated_by":"cli","provider":"all","schedule_id":"payments","force":true}""",
            $$"""POST {{AuditsPath}} {"generated_by":"cli","delivery_provider":"splunk"}""",
            $"POST {AuditsPath}/retry-plans/gordackretry-1/acknowledgements "
                + """{"provider":"splunk","acknowledged_by":"cli","acknowledgement_state":"deferred"}""",
            $$"""POST {{AuditsPath}}/retry-plan {"generated_by":"cli"}""",
            $"POST {AuditsPath}/worker-run " + """{"generated_by":"cli","dry_run":false,"schedule":{"interval_minutes":30,"enabled":true}}""",
        ]);
        cli.Out.ShouldContain("critical: No run. Run it.");
        cli.Out.ShouldContain("HTTP 503");
    }

    [Fact]
    public async Task AssuranceSchedule_SendsOnlyGivenOptions()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse($"PUT {DrillsPath}/schedules/payments", """{"schedule_id":"payments","status":"healthy"}""");
        using var cli = new CliTestHarness(api);

        string[] options = ["--cadence", "monthly", "--next", "2027-01-31T12:00:00Z", "--provider", "slack,splunk"];
        (await cli.RunAsync(["assurance", "schedule", "payments", .. options])).ShouldBe(0, cli.Error);

        api.Requests.ShouldHaveSingleItem().Body.ShouldBe(
            """{"cadence":"monthly","next_drill_at":"2027-01-31T12:00:00Z","providers":["slack","splunk"]}""");
        cli.Out.ShouldContain("healthy");
    }

    [Fact]
    public async Task AssuranceDeliverDrill_UnknownSchedule_PrintsErrorCode()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse($"POST {DrillsPath}/deliver", """{"code":"not_found","detail":"There is no drill schedule paymnets."}""", 404);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("assurance", "deliver", "drill", "--schedule", "paymnets")).ShouldBe(1);

        cli.Error.ShouldContain("not_found: There is no drill schedule paymnets.");
    }
}
