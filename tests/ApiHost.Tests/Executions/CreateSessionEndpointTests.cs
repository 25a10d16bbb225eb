using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Executions;

[Collection(ApiCollection.Name)]
public sealed class CreateSessionEndpointTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/executions";

    private static readonly string[] SessionFields =
    [
        "session_id",
        "tenant_id",
        "ticket_id",
        "runbook_id",
        "runbook_version",
        "runbook_digest",
        "state",
        "reason",
        "validation_mode",
        "environment",
        "environment_profile",
        "sandbox_profile",
        "transport_channel",
        "worker_id",
        "current_step",
        "last_event_seq",
        "assignment_retry_count",
        "idempotency_key",
        "requested_by",
        "created_at",
        "started_at",
        "completed_at",
        "steps",
        "approvals",
        "outputs",
    ];

    private static readonly string[] StepFields =
    [
        "step_number",
        "name",
        "phase",
        "state",
        "reason",
        "outcome",
        "command",
        "args",
        "attempt",
        "blast_radius",
        "critical",
        "destructive",
        "irreversible",
        "approval_policy",
        "sandbox_profile",
        "credentials_used",
        "exit_code",
        "execution_ms",
        "started_at",
        "completed_at",
        "rollback",
        "targets",
        "action_budget",
    ];

    [Fact]
    public async Task CreateSession_ValidRequest_Returns201WithLocationAndSession()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var response = await tenant.RequestSessionStartAsync("rb-harmless");
        response.Status.ShouldBe(201, response.Text);
        var id = response["session_id"].GetInt64();
        response.Headers["Location"].ShouldBe($"{BasePath}/{id}");
        foreach (var field in SessionFields) response.Json.TryGetProperty(field, out _).ShouldBeTrue(field);
        foreach (var field in StepFields) response["steps"][0].TryGetProperty(field, out _).ShouldBeTrue(field);
        response["tenant_id"].GetString().ShouldBe(tenant.Name);
        response["requested_by"].GetString().ShouldBe("otto");
        response["created_at"].GetString()!.ShouldMatch(@"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$");
        (await tenant.Viewer.GetAsync(response.Headers["Location"])).Status.ShouldBe(200);
    }

    [Fact]
    public async Task CreateSession_UnknownRunbook_Returns404()
    {
        var tenant = fixture.CreateTenant();
        (await tenant.RequestSessionStartAsync("rb-none")).ShouldBeProblem(404, "runbook_not_found");
    }

    [Fact]
    public async Task A05_CreateSession_BusyTicket_Returns409WithActiveSessionId()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var first = await tenant.StartSessionAsync("rb-harmless", "INC-7");
        var second = await tenant.RequestSessionStartAsync("rb-harmless", "INC-7");
        second.ShouldBeProblem(409, "ticket_busy");
        second["session_id"].ValueKind.ShouldBe(JsonValueKind.Number);
        second["session_id"].GetInt64().ShouldBe(first);
    }

    [Fact]
    public async Task A05_CreateSession_ConcurrentRequestsForOneTicket_CreateOneSession()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var client = tenant.Operator;
        var responses = await Task.WhenAll(
            Enumerable
                .Range(0, 20)
                .Select(_ =>
                    client.PostAsync(
                        BasePath,
                        new
                        {
                            ticket_id = "INC-8",
                            runbook_id = "rb-harmless",
                            environment_profile = "dev-flex",
                        }
                    )
                )
        );
        var createdId = responses.Single(a => a.Status == 201)["session_id"].GetInt64();
        foreach (var refused in responses.Where(a => a.Status != 201))
        {
            refused.ShouldBeProblem(409, "ticket_busy");
            refused["session_id"].GetInt64().ShouldBe(createdId);
        }
    }

    [Theory]
    [InlineData("final_only", "prod-standard")]
    [InlineData("critical_only", "prod-standard")]
    [InlineData("critical_only", "prod-critical")]
    public async Task C05_CreateSession_ModeForbiddenByProfile_Returns422(string mode, string profile)
    {
        var tenant = fixture.CreateTenant();
        await tenant.Approver.GetAsync(BasePath);
        await tenant.Approver2.GetAsync(BasePath);
        await tenant.SaveRunbookAsync("rb-back", "  - name: A\n    command: [\"/bin/true\"]\n    rollback: {command: [\"/bin/true\"]}\n");
        (
            await tenant.Operator.PostAsync(
                BasePath,
                new
                {
                    ticket_id = "INC-1",
                    runbook_id = "rb-back",
                    environment_profile = profile,
                    validation_mode = mode,
                }
            )
        ).ShouldBeProblem(422, "validation_mode_not_allowed");
    }

    [Fact]
    public async Task CreateSession_UndeclaredInput_Returns422()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        (
            await tenant.Operator.PostAsync(
                BasePath,
                new
                {
                    ticket_id = "INC-1",
                    runbook_id = "rb-harmless",
                    environment_profile = "dev-flex",
                    inputs = new { path = "/x" },
                }
            )
        ).ShouldBeProblem(422, "inputs_invalid");
    }

    [Fact]
    public async Task CreateSession_UnsatisfiableQuorum_Returns422()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-quorum", "  - name: A\n    command: [\"/bin/true\"]\n    critical: true\n    approval: {quorum: \"1 of nobody\"}\n");
        (await tenant.RequestSessionStartAsync("rb-quorum")).ShouldBeProblem(422, "quorum_unsatisfiable");
    }

    [Fact]
    public async Task CreateSession_TicketMatchesNoRunbook_Returns422()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        (await tenant.Operator.PostAsync(BasePath, new { ticket_id = "INC-1", environment_profile = "dev-flex" })).ShouldBeProblem(
            422,
            "runbook_not_derivable"
        );
    }

    [Fact]
    public async Task CreateSession_TicketMatchesOneRunbook_StartsThatRunbook()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync(
            "rb-match",
            "  - name: A\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n",
            "match: {ticket_prefix: \"DISK-\"}\n"
        );
        var response = await tenant.Operator.PostAsync(BasePath, new { ticket_id = "DISK-1", environment_profile = "dev-flex" });
        response.Status.ShouldBe(201, response.Text);
        response["runbook_id"].GetString().ShouldBe("rb-match");
    }

    [Fact]
    public async Task CreateSession_ProfileOmitted_IsInferredOnlyForSingleEnvironment()
    {
        var tenant = fixture.CreateTenant();
        const string StepYaml = "  - name: A\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n";
        await tenant.SaveRunbookAsync("rb-staging", StepYaml, "environments: [staging]\nmatch: {ticket_prefix: \"STG-\"}\n");
        await tenant.SaveRunbookAsync("rb-both", StepYaml, "environments: [dev, prod]\n");

        var started = await tenant.Operator.PostAsync(BasePath, new { ticket_id = "STG-1" });
        started.Status.ShouldBe(201, started.Text);
        started["environment_profile"].GetString().ShouldBe("staging-standard");
        var refused = await tenant.Operator.PostAsync(BasePath, new { ticket_id = "INC-1", runbook_id = "rb-both" });
        refused.ShouldBeProblem(422, "environment_profile_not_derivable")["detail"].GetString()!.ShouldContain("dev, prod");
    }

    [Fact]
    public async Task CreateSession_CommandDeniedByPolicy_Returns422WithRules()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync(
            "rb-denied",
            "  - name: A\n    command: [\"/sbin/mkfs.ext4\", \"/dev/sda1\"]\n    rollback: {command: [\"/bin/true\"]}\n"
        );
        var response = await tenant.RequestSessionStartAsync("rb-denied", profile: "prod-standard");
        response.ShouldBeProblem(422, "policy_denied");
        response["rules"][0].GetProperty("id").GetString().ShouldNotBeNullOrEmpty();
        response["rules"][0].GetProperty("reason").GetString().ShouldNotBeNullOrEmpty();
    }

    [Fact]
    public async Task CreateSession_ProdStepWithoutRollback_Returns422()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-change", "  - name: A\n    command: [touch, x]\n");
        (await tenant.RequestSessionStartAsync("rb-change", profile: "prod-standard")).ShouldBeProblem(422, "rollback_required");
    }

    [Fact]
    public async Task CreateSession_EnvironmentNotAllowedByRunbook_Returns422()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-staging", "  - name: A\n    command: [\"/bin/true\"]\n", "environments: [staging]\n");
        (await tenant.RequestSessionStartAsync("rb-staging")).ShouldBeProblem(422, "environment_not_allowed");
    }

    [Fact]
    public async Task CreateSession_UnknownCredential_Returns422()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync(
            "rb-secret",
            "  - name: A\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n    credentials: [cred-nobody-made]\n"
        );
        var body = new
        {
            ticket_id = "INC-1",
            runbook_id = "rb-secret",
            environment_profile = "dev-flex",
        };
        (await tenant.Operator.PostAsync(BasePath, body)).ShouldBeProblem(422, "unknown_credential");
        (await tenant.Operator.GetAsync(BasePath))["items"].GetArrayLength().ShouldBe(0);
        (await tenant.Operator.PostAsync(BasePath + "/preview", body))["startable"].GetBoolean().ShouldBeFalse();
    }
}
