using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.BreakGlass;

[Collection(ApiCollection.Name)]
public sealed class BreakGlassEndpointsTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/break-glass";
    private static readonly string[] ResponseFields = ["break_glass_id", "state", "ticket_id", "requested_by", "confirmed_by", "expires_at", "review_due_at"];

    [Fact]
    public async Task Decline_EndsOnlyARequestThatIsNotConfirmed()
    {
        var tenant = fixture.CreateTenant();
        var second = tenant.CreateClient("adam", "admin");
        var declined = (await tenant.Admin.PostAsync(BasePath, new { ticket_id = "INC-1", reason = "r" }))["break_glass_id"].GetString();

        (await second.PostAsync($"{BasePath}/{declined}/decline", new { }))["declined_by"].GetString().ShouldBe("adam");

        (await second.PostAsync($"{BasePath}/{declined}/confirm", new { })).ShouldBeProblem(409, "break_glass_over");
        var active = (await tenant.Admin.PostAsync(BasePath, new { ticket_id = "INC-1", reason = "r" }))["break_glass_id"].GetString();
        (await second.PostAsync($"{BasePath}/{active}/confirm", new { })).Status.ShouldBe(200);
        (await tenant.Admin.PostAsync($"{BasePath}/{active}/decline", new { })).ShouldBeProblem(409, "already_confirmed");
    }

    [Fact]
    public async Task BreakGlass_Lifecycle_RequiresTwoAdminsAndReviewBeforeNextGrant()
    {
        var tenant = fixture.CreateTenant();
        var requested = await tenant.Admin.PostAsync(BasePath, new { ticket_id = "INC-1", reason = "nobody is there", hours = 2 }, ("Idempotency-Key", "bg"));
        requested.Status.ShouldBe(201, requested.Text);
        foreach (var field in ResponseFields) requested.Json.TryGetProperty(field, out _).ShouldBeTrue(field);
        requested["state"].GetString().ShouldBe("requested");
        var id = requested["break_glass_id"].GetString();
        requested.Headers["Location"].ShouldBe($"{BasePath}/{id}");
        var again = await tenant.Admin.PostAsync(BasePath, new { ticket_id = "INC-1", reason = "nobody is there", hours = 2 }, ("Idempotency-Key", "bg"));
        (again["break_glass_id"].GetString(), again.Headers["Location"]).ShouldBe((id, $"{BasePath}/{id}"));

        (await tenant.Admin.PostAsync($"{BasePath}/{id}/confirm", new { })).ShouldBeProblem(403, "self_confirm");
        (await tenant.Auditor.PostAsync($"{BasePath}/{id}/review", new { notes = "n" })).ShouldBeProblem(409, "nothing_to_review");
        var active = await tenant.CreateClient("adam", "admin").PostAsync($"{BasePath}/{id}/confirm", null);
        active.Status.ShouldBe(200, active.Text);
        (active["state"].GetString(), active["confirmed_by"].GetString()).ShouldBe(("active", "adam"));
        (active["expires_at"].GetDateTimeOffset() - DateTimeOffset.UtcNow).ShouldBeInRange(TimeSpan.FromMinutes(119), TimeSpan.FromMinutes(120));
        (active["review_due_at"].GetDateTimeOffset() - DateTimeOffset.UtcNow).ShouldBeInRange(TimeSpan.FromHours(23.9), TimeSpan.FromHours(24));
        (await tenant.CreateClient("adam", "admin").PostAsync($"{BasePath}/{id}/confirm", new { }))["confirmed_at"]
            .GetString()
            .ShouldBe(active["confirmed_at"].GetString());
        (await tenant.CreateClient("anna", "admin").PostAsync($"{BasePath}/{id}/confirm", new { })).ShouldBeProblem(409, "already_confirmed");

        (await tenant.Admin.PostAsync(BasePath, new { ticket_id = "INC-2", reason = "r" }))
            .ShouldBeProblem(409, "review_open")["break_glass_id"]
            .GetString()
            .ShouldBe(id);
        (await tenant.CreateClient("adam", "admin", "auditor").PostAsync($"{BasePath}/{id}/review", new { notes = "n" })).ShouldBeProblem(403, "self_review");
        (await tenant.Auditor.PostAsync($"{BasePath}/{id}/review", new { })).ShouldHaveFieldError("notes");
        (await tenant.Auditor.PostAsync($"{BasePath}/{id}/review", new { notes = "seen" }))["state"].GetString().ShouldBe("reviewed");
        (await tenant.Admin.PostAsync(BasePath, new { ticket_id = "INC-2", reason = "r" })).Status.ShouldBe(201);

        (await tenant.Viewer.GetAsync(BasePath))["items"].GetArrayLength().ShouldBe(2);
        (await tenant.Viewer.GetAsync($"{BasePath}/{id}"))["state"].GetString().ShouldBe("reviewed");
        (await fixture.CreateTenant().Viewer.GetAsync($"{BasePath}/{id}")).ShouldBeProblem(404, "not_found");
        (await tenant.Viewer.GetAsync($"{BasePath}?limit=1"))["next_cursor"].GetString().ShouldNotBeNull();
    }

    [Fact]
    public async Task F01_BreakGlass_CrashBeforeIdempotencyRecord_RetryReturnsSameGrant()
    {
        var tenant = fixture.CreateTenant();
        var body = new { ticket_id = "INC-1", reason = "nobody is there" };
        (string Name, string Value) CreateKeyHeader(string verb) => ("Idempotency-Key", $"{tenant.Name}-{verb}");
        await using (await IdempotencyKeyFault.InjectAsync(fixture.Host, $"{tenant.Name}-ask"))
            (await tenant.Admin.PostAsync(BasePath, body, CreateKeyHeader("ask"))).Status.ShouldBeGreaterThanOrEqualTo(500);
        var requested = await tenant.Admin.PostAsync(BasePath, body, CreateKeyHeader("ask"));
        requested.Status.ShouldBe(201, requested.Text);
        (await tenant.Viewer.GetAsync(BasePath))["items"].GetArrayLength().ShouldBe(1, "the item of the first request answers for the second");
        var id = requested["break_glass_id"].GetString();

        var adam = tenant.CreateClient("adam", "admin");
        await using (await IdempotencyKeyFault.InjectAsync(fixture.Host, $"{tenant.Name}-confirm"))
            (await adam.PostAsync($"{BasePath}/{id}/confirm", new { }, CreateKeyHeader("confirm"))).Status.ShouldBeGreaterThanOrEqualTo(500);
        var confirmed = await adam.PostAsync($"{BasePath}/{id}/confirm", new { }, CreateKeyHeader("confirm"));
        (confirmed.Status, confirmed["state"].GetString()).ShouldBe((200, "active"));

        await using (await IdempotencyKeyFault.InjectAsync(fixture.Host, $"{tenant.Name}-review"))
            (await tenant.Auditor.PostAsync($"{BasePath}/{id}/review", new { notes = "seen" }, CreateKeyHeader("review"))).Status.ShouldBeGreaterThanOrEqualTo(500);
        var reviewed = await tenant.Auditor.PostAsync($"{BasePath}/{id}/review", new { notes = "seen" }, CreateKeyHeader("review"));
        (reviewed.Status, reviewed["state"].GetString()).ShouldBe((200, "reviewed"));
        // The idempotency records now exist, so further retries replay the stored responses.
        (await tenant.Auditor.PostAsync($"{BasePath}/{id}/review", new { notes = "seen" }, CreateKeyHeader("review"))).Headers["Idempotent-Replayed"].ShouldBe("true");
        (await tenant.Admin.PostAsync(BasePath, body, CreateKeyHeader("ask")))["state"].GetString().ShouldBe("requested");
        // A different key creates a new grant.
        (await tenant.Admin.PostAsync(BasePath, body, CreateKeyHeader("again")))["break_glass_id"].GetString().ShouldNotBe(id);
    }

    [Theory]
    [InlineData("""{"reason":"r"}""", "ticket_id")]
    [InlineData("""{"ticket_id":"INC-1"}""", "reason")]
    [InlineData("""{"ticket_id":"INC-1","reason":"r","hours":5}""", "hours")]
    [InlineData("""{"ticket_id":"INC-1","reason":"r","hours":0}""", "hours")]
    [InlineData("""{"ticket_id":"INC-1","reason":"r","minutes":5}""", "minutes")]
    public async Task RequestBreakGlass_InvalidField_Returns400(string body, string field) =>
        (await fixture.CreateTenant().Admin.PostRawAsync(BasePath, body)).ShouldHaveFieldError(field);

    [Fact]
    public async Task Approve_ActiveBreakGlass_AdminReplacesQuorumOnlyForItsTicket()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-two", "  - name: A\n    command: [\"/bin/true\"]\n    critical: true\n    approval: {quorum: \"2 of approver\"}\n");
        await using var worker = await tenant.ConnectWorkerAsync();
        var (id, other) = (await StartSessionAwaitingApprovalAsync(tenant, worker, "INC-1"), await StartSessionAwaitingApprovalAsync(tenant, worker, "INC-2"));
        var vote = new { step_number = 1, approved = true };
        (await tenant.Admin.PostAsync($"/api/v1/executions/{id}/approve", vote)).ShouldBeProblem(403, "forbidden");
        (await tenant.Admin.GetAsync("/api/v1/approvals"))["items"][0].GetProperty("eligible").GetBoolean().ShouldBeFalse();

        var grantId = await ActivateBreakGlassAsync(tenant, "INC-1");
        (await tenant.CreateClient("otto", "operator", "admin").PostAsync($"/api/v1/executions/{id}/approve", vote)).ShouldBeProblem(403, "self_approval");
        (await tenant.Admin.PostAsync($"/api/v1/executions/{other}/approve", vote)).ShouldBeProblem(403, "forbidden");
        (await tenant.Admin.GetAsync("/api/v1/approvals"))["items"].EnumerateArray().Count(i => i.GetProperty("eligible").GetBoolean()).ShouldBe(1);
        // A user who is both approver and admin votes as an approver, unless the request names the role.
        (await tenant.CreateClient("both", "approver", "admin").PostAsync($"/api/v1/executions/{id}/approve", vote))["state"]
            .GetString()
            .ShouldBe("waiting_for_approval");
        var decided = await tenant.Admin.PostAsync(
            $"/api/v1/executions/{id}/approve",
            new
            {
                step_number = 1,
                approved = true,
                approver_role = "admin",
            }
        );
        decided.Status.ShouldBe(200, decided.Text);
        decided["break_glass"].GetString().ShouldBe(grantId);
        decided["approvals"][0].GetProperty("votes")[1].GetProperty("break_glass").GetString().ShouldBe(grantId);
        (await worker.ReceiveFrameAsync("session.command"))["approval_token"]!.GetValue<string>().ShouldStartWith("appr-");
        var events = (await tenant.Viewer.GetAsync($"/api/v1/executions/{id}/events"))["events"].EnumerateArray().ToList();
        events.Single(e => GetEventName(e) == "approval.resolved").GetProperty("payload").GetProperty("break_glass").GetString().ShouldBe(grantId);
        (await tenant.Auditor.GetAsync("/api/v1/audit?limit=200"))["items"]
            .EnumerateArray()
            .ShouldContain(r =>
                r.GetProperty("action").GetString() == "approval.vote" && r.GetProperty("detail").GetString() == $"for, break-glass {grantId}"
            );

        (await EvidenceCsvReader.ReadLinesAsync(tenant)).ShouldContain(r =>
            r.Contains($"both (approver); ada (admin) using break-glass access {grantId} (normally requires 2 of approver)", StringComparison.Ordinal));

        // The review ends the grant.
        await tenant.Auditor.PostAsync($"{BasePath}/{grantId}/review", new { notes = "seen" });
        (await tenant.Admin.PostAsync($"/api/v1/executions/{other}/approve", vote)).ShouldBeProblem(403, "forbidden");
    }

    [Fact]
    public async Task StartSession_ActiveBreakGlass_BypassesQuorumCheckButNotPolicyDeny()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-dba", "  - name: A\n    command: [\"/bin/true\"]\n    critical: true\n    approval: {quorum: \"1 of unicorns\"}\n");
        await tenant.SaveRunbookAsync(
            "rb-denied",
            "  - name: A\n    command: [\"/usr/bin/python3\", \"-c\", \"1\"]\n    rollback: {command: [\"/bin/true\"]}\n    approval: {quorum: \"1 of unicorns\"}\n"
        );
        var start = new
        {
            ticket_id = "INC-9",
            runbook_id = "rb-dba",
            environment_profile = "dev-flex",
        };
        var denied = new
        {
            ticket_id = "INC-9",
            runbook_id = "rb-denied",
            environment_profile = "prod-critical",
        };
        (await tenant.Operator.PostAsync("/api/v1/executions", start)).ShouldBeProblem(422, "quorum_unsatisfiable");
        var grantId = await ActivateBreakGlassAsync(tenant, "INC-9");
        (await tenant.Operator.PostAsync("/api/v1/executions", denied)).ShouldBeProblem(422, "policy_denied");
        (
            await tenant.Operator.PostAsync(
                "/api/v1/executions",
                new
                {
                    ticket_id = "INC-8",
                    runbook_id = "rb-dba",
                    environment_profile = "dev-flex",
                }
            )
        ).ShouldBeProblem(422, "quorum_unsatisfiable");
        var preview = await tenant.Operator.PostAsync("/api/v1/executions/preview", start);
        (preview["startable"].GetBoolean(), preview["break_glass"].GetString()).ShouldBe((true, grantId));
        (await tenant.Operator.PostAsync("/api/v1/executions/preview", denied))["startable"].GetBoolean().ShouldBeFalse();
        var started = await tenant.Operator.PostAsync("/api/v1/executions", start);
        started.Status.ShouldBe(201, started.Text);
        started["break_glass"].GetString().ShouldBe(grantId);
    }

    private static async Task<long> StartSessionAwaitingApprovalAsync(TestTenant tenant, TestWorker worker, string ticket)
    {
        var id = await tenant.StartSessionAsync("rb-two", ticket);
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForEventAsync(id, "approval.notified");
        return id;
    }

    private static async Task<string> ActivateBreakGlassAsync(TestTenant tenant, string ticket)
    {
        var requested = await tenant.Admin.PostAsync(BasePath, new { ticket_id = ticket, reason = "nobody is there" });
        requested.Status.ShouldBe(201, requested.Text);
        var id = requested["break_glass_id"].GetString()!;
        (await tenant.CreateClient("adam", "admin").PostAsync($"{BasePath}/{id}/confirm", new { })).Status.ShouldBe(200);
        return id;
    }

    private static string? GetEventName(JsonElement e) => e.GetProperty("event").GetString();
}
