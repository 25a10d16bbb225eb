using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.BreakGlass;

[Collection(ApiCollection.Name)]
public sealed class BreakGlassTests(ApiFixture fixture)
{
    private const string Path = "/api/v1/break-glass";
    private static readonly string[] Fields = ["break_glass_id", "state", "ticket_id", "requested_by", "confirmed_by", "expires_at", "review_due_at"];

    [Fact]
    public async Task TwoAdminsOpenIt_AnAuditorClosesIt_UntilThenThereIsNoNextOne()
    {
        var tenant = fixture.NewTenant();
        var asked = await tenant.Admin.Post(Path, new { ticket_id = "INC-1", reason = "nobody is there", hours = 2 }, ("Idempotency-Key", "bg"));
        asked.Status.ShouldBe(201, asked.Text);
        foreach (var field in Fields) asked.Json.TryGetProperty(field, out _).ShouldBeTrue(field);
        asked["state"].GetString().ShouldBe("requested");
        var id = asked["break_glass_id"].GetString();
        asked.Headers["Location"].ShouldBe($"{Path}/{id}");
        var again = await tenant.Admin.Post(Path, new { ticket_id = "INC-1", reason = "nobody is there", hours = 2 }, ("Idempotency-Key", "bg"));
        (again["break_glass_id"].GetString(), again.Headers["Location"]).ShouldBe((id, $"{Path}/{id}"));

        (await tenant.Admin.Post($"{Path}/{id}/confirm", new { })).ShouldBeProblem(403, "self_confirm");
        (await tenant.Auditor.Post($"{Path}/{id}/review", new { notes = "n" })).ShouldBeProblem(409, "nothing_to_review");
        var active = await tenant.As("adam", "admin").Post($"{Path}/{id}/confirm", null);
        active.Status.ShouldBe(200, active.Text);
        (active["state"].GetString(), active["confirmed_by"].GetString()).ShouldBe(("active", "adam"));
        (active["expires_at"].GetDateTimeOffset() - DateTimeOffset.UtcNow).ShouldBeInRange(TimeSpan.FromMinutes(119), TimeSpan.FromMinutes(120));
        (active["review_due_at"].GetDateTimeOffset() - DateTimeOffset.UtcNow).ShouldBeInRange(TimeSpan.FromHours(23.9), TimeSpan.FromHours(24));
        (await tenant.As("adam", "admin").Post($"{Path}/{id}/confirm", new { }))["confirmed_at"]
            .GetString()
            .ShouldBe(active["confirmed_at"].GetString());
        (await tenant.As("anna", "admin").Post($"{Path}/{id}/confirm", new { })).ShouldBeProblem(409, "already_confirmed");

        (await tenant.Admin.Post(Path, new { ticket_id = "INC-2", reason = "r" }))
            .ShouldBeProblem(409, "review_open")["break_glass_id"]
            .GetString()
            .ShouldBe(id);
        (await tenant.As("adam", "admin", "auditor").Post($"{Path}/{id}/review", new { notes = "n" })).ShouldBeProblem(403, "self_review");
        (await tenant.Auditor.Post($"{Path}/{id}/review", new { })).ShouldName("notes");
        (await tenant.Auditor.Post($"{Path}/{id}/review", new { notes = "seen" }))["state"].GetString().ShouldBe("reviewed");
        (await tenant.Admin.Post(Path, new { ticket_id = "INC-2", reason = "r" })).Status.ShouldBe(201);

        (await tenant.Viewer.Get(Path))["items"].GetArrayLength().ShouldBe(2);
        (await tenant.Viewer.Get($"{Path}/{id}"))["state"].GetString().ShouldBe("reviewed");
        (await fixture.NewTenant().Viewer.Get($"{Path}/{id}")).ShouldBeProblem(404, "not_found");
        (await tenant.Viewer.Get($"{Path}?limit=1"))["next_cursor"].GetString().ShouldNotBeNull();
    }

    [Fact]
    public async Task F01_CrashBetweenTheItemAndItsMark_RepeatsAnswerForTheSameItem()
    {
        var tenant = fixture.NewTenant();
        var body = new { ticket_id = "INC-1", reason = "nobody is there" };
        (string Name, string Value) Key(string verb) => ("Idempotency-Key", $"{tenant.Name}-{verb}");
        await using (await LostMark.Of(fixture.Host, $"{tenant.Name}-ask"))
            (await tenant.Admin.Post(Path, body, Key("ask"))).Status.ShouldBeGreaterThanOrEqualTo(500);
        var asked = await tenant.Admin.Post(Path, body, Key("ask"));
        asked.Status.ShouldBe(201, asked.Text);
        (await tenant.Viewer.Get(Path))["items"].GetArrayLength().ShouldBe(1, "the item of the first request answers for the second");
        var id = asked["break_glass_id"].GetString();

        var adam = tenant.As("adam", "admin");
        await using (await LostMark.Of(fixture.Host, $"{tenant.Name}-confirm"))
            (await adam.Post($"{Path}/{id}/confirm", new { }, Key("confirm"))).Status.ShouldBeGreaterThanOrEqualTo(500);
        var confirmed = await adam.Post($"{Path}/{id}/confirm", new { }, Key("confirm"));
        (confirmed.Status, confirmed["state"].GetString()).ShouldBe((200, "active"));

        await using (await LostMark.Of(fixture.Host, $"{tenant.Name}-review"))
            (await tenant.Auditor.Post($"{Path}/{id}/review", new { notes = "seen" }, Key("review"))).Status.ShouldBeGreaterThanOrEqualTo(500);
        var reviewed = await tenant.Auditor.Post($"{Path}/{id}/review", new { notes = "seen" }, Key("review"));
        (reviewed.Status, reviewed["state"].GetString()).ShouldBe((200, "reviewed"));
        // The idempotency records now exist, so further retries replay the stored responses.
        (await tenant.Auditor.Post($"{Path}/{id}/review", new { notes = "seen" }, Key("review"))).Headers["Idempotent-Replayed"].ShouldBe("true");
        (await tenant.Admin.Post(Path, body, Key("ask")))["state"].GetString().ShouldBe("requested");
        // A different key creates a new grant.
        (await tenant.Admin.Post(Path, body, Key("again")))["break_glass_id"].GetString().ShouldNotBe(id);
    }

    [Theory]
    [InlineData("""{"reason":"r"}""", "ticket_id")]
    [InlineData("""{"ticket_id":"INC-1"}""", "reason")]
    [InlineData("""{"ticket_id":"INC-1","reason":"r","hours":5}""", "hours")]
    [InlineData("""{"ticket_id":"INC-1","reason":"r","hours":0}""", "hours")]
    [InlineData("""{"ticket_id":"INC-1","reason":"r","minutes":5}""", "minutes")]
    public async Task WrongField_Is400(string body, string field) => (await fixture.NewTenant().Admin.PostRaw(Path, body)).ShouldName(field);

    [Fact]
    public async Task InForce_AnAdminStandsInForTheQuorum_FlaggedEverywhere_NeverTheRequester_NeverOnAnotherTicket()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-two", "  - name: A\n    command: [\"/bin/true\"]\n    critical: true\n    approval: {quorum: \"2 of approver\"}\n");
        await using var worker = await tenant.Worker();
        var (id, other) = (await Waiting(tenant, worker, "INC-1"), await Waiting(tenant, worker, "INC-2"));
        var vote = new { step_number = 1, approved = true };
        (await tenant.Admin.Post($"/api/v1/executions/{id}/approve", vote)).ShouldBeProblem(403, "forbidden");
        (await tenant.Admin.Get("/api/v1/approvals"))["items"][0].GetProperty("eligible").GetBoolean().ShouldBeFalse();

        var glass = await Break(tenant, "INC-1");
        (await tenant.As("otto", "operator", "admin").Post($"/api/v1/executions/{id}/approve", vote)).ShouldBeProblem(403, "self_approval");
        (await tenant.Admin.Post($"/api/v1/executions/{other}/approve", vote)).ShouldBeProblem(403, "forbidden");
        (await tenant.Admin.Get("/api/v1/approvals"))["items"].EnumerateArray().Count(i => i.GetProperty("eligible").GetBoolean()).ShouldBe(1);
        // A user who is both approver and admin votes as an approver, unless the request names the role.
        (await tenant.As("both", "approver", "admin").Post($"/api/v1/executions/{id}/approve", vote))["state"]
            .GetString()
            .ShouldBe("waiting_for_approval");
        var decided = await tenant.Admin.Post(
            $"/api/v1/executions/{id}/approve",
            new
            {
                step_number = 1,
                approved = true,
                approver_role = "admin",
            }
        );
        decided.Status.ShouldBe(200, decided.Text);
        decided["break_glass"].GetString().ShouldBe(glass);
        decided["approvals"][0].GetProperty("votes")[1].GetProperty("break_glass").GetString().ShouldBe(glass);
        (await worker.Next("session.command"))["approval_token"]!.GetValue<string>().ShouldStartWith("appr-");
        var events = (await tenant.Viewer.Get($"/api/v1/executions/{id}/events"))["events"].EnumerateArray().ToList();
        events.Single(e => Name(e) == "approval.resolved").GetProperty("payload").GetProperty("break_glass").GetString().ShouldBe(glass);
        (await tenant.Auditor.Get("/api/v1/audit?limit=200"))["items"]
            .EnumerateArray()
            .ShouldContain(r =>
                r.GetProperty("action").GetString() == "approval.vote" && r.GetProperty("detail").GetString() == $"for, break-glass {glass}"
            );

        (await RunTable.Of(tenant)).ShouldContain(r =>
            r.Contains($"both (approver); ada (admin) under break-glass {glass}, in place of 2 of approver", StringComparison.Ordinal));

        // The review ends the grant.
        await tenant.Auditor.Post($"{Path}/{glass}/review", new { notes = "seen" });
        (await tenant.Admin.Post($"/api/v1/executions/{other}/approve", vote)).ShouldBeProblem(403, "forbidden");
    }

    [Fact]
    public async Task InForce_ASessionStartsWhoseQuorumNobodyCouldMeet_ButNeverAgainstADeny()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-dba", "  - name: A\n    command: [\"/bin/true\"]\n    critical: true\n    approval: {quorum: \"1 of unicorns\"}\n");
        await tenant.Runbook(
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
        (await tenant.Operator.Post("/api/v1/executions", start)).ShouldBeProblem(422, "quorum_unsatisfiable");
        var glass = await Break(tenant, "INC-9");
        (await tenant.Operator.Post("/api/v1/executions", denied)).ShouldBeProblem(422, "policy_denied");
        (
            await tenant.Operator.Post(
                "/api/v1/executions",
                new
                {
                    ticket_id = "INC-8",
                    runbook_id = "rb-dba",
                    environment_profile = "dev-flex",
                }
            )
        ).ShouldBeProblem(422, "quorum_unsatisfiable");
        var sheet = await tenant.Operator.Post("/api/v1/executions/preview", start);
        (sheet["startable"].GetBoolean(), sheet["break_glass"].GetString()).ShouldBe((true, glass));
        (await tenant.Operator.Post("/api/v1/executions/preview", denied))["startable"].GetBoolean().ShouldBeFalse();
        var started = await tenant.Operator.Post("/api/v1/executions", start);
        started.Status.ShouldBe(201, started.Text);
        started["break_glass"].GetString().ShouldBe(glass);
    }

    private static async Task<long> Waiting(Tenant tenant, TestWorker worker, string ticket)
    {
        var id = await tenant.Start("rb-two", ticket);
        await worker.TakeAssignment();
        await tenant.Viewer.UntilEvent(id, "approval.notified");
        return id;
    }

    private static async Task<string> Break(Tenant tenant, string ticket)
    {
        var asked = await tenant.Admin.Post(Path, new { ticket_id = ticket, reason = "nobody is there" });
        asked.Status.ShouldBe(201, asked.Text);
        var id = asked["break_glass_id"].GetString()!;
        (await tenant.As("adam", "admin").Post($"{Path}/{id}/confirm", new { })).Status.ShouldBe(200);
        return id;
    }

    private static string? Name(JsonElement e) => e.GetProperty("event").GetString();
}
