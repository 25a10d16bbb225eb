using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Approvals;

[Collection(ApiCollection.Name)]
public sealed class InboxTests(ApiFixture fixture)
{
    private const string Path = "/api/v1/approvals";

    [Fact]
    public async Task OpenTask_SaysWhoMayDecide()
    {
        var tenant = fixture.NewTenant();
        await tenant.GatedRunbook();
        await using var worker = await tenant.Worker();
        var id = await tenant.Start("rb-gated");
        await worker.TakeAssignment();
        await tenant.Viewer.UntilEvent(id, "approval.notified");
        var item = await Only(tenant.Approver);
        foreach (
            var field in new[]
            {
                "approval_id",
                "session_id",
                "ticket_id",
                "runbook_id",
                "title",
                "step_numbers",
                "commands",
                "digest",
                "blast_radius",
                "environment",
                "quorum",
                "votes",
                "requested_by",
                "requested_at",
                "expires_at",
                "seconds_left",
                "state",
                "eligible",
                "ineligible_reason",
            }
        )
            item.TryGetProperty(field, out _).ShouldBeTrue(field);
        item.GetProperty("session_id").GetInt64().ShouldBe(id);
        item.GetProperty("eligible").GetBoolean().ShouldBeTrue();
        item.GetProperty("ineligible_reason").ValueKind.ShouldBe(JsonValueKind.Null);
        item.GetProperty("seconds_left").GetInt64().ShouldBeInRange(1, 1800);
        (await Only(tenant.Viewer)).GetProperty("ineligible_reason").GetString().ShouldBe("forbidden");
        (await Only(tenant.As("otto", "operator", "approver"))).GetProperty("ineligible_reason").GetString().ShouldBe("self_approval");
        (await fixture.NewTenant().Approver.Get(Path))["items"].GetArrayLength().ShouldBe(0);
        await tenant.Approver.Post($"/api/v1/executions/{id}/approve", new { step_number = 1, approved = true });
        (await tenant.Approver.Get(Path))["items"].GetArrayLength().ShouldBe(0);
        var decided = await Only(tenant.Approver, "?state=decided");
        decided.GetProperty("state").GetString().ShouldBe("approved");
        decided.GetProperty("ineligible_reason").GetString().ShouldBe("already_decided");
        decided.GetProperty("seconds_left").GetInt64().ShouldBe(0);
        await Only(tenant.Approver, "?state=all");
    }

    [Fact]
    public async Task PersonWhoSuppliedAValue_IsNotListedAsEligible_EvenUnderBreakGlass()
    {
        var tenant = fixture.NewTenant();
        var (supplier, other) = (tenant.As("sam", "approver", "admin"), tenant.Approver);
        await tenant.Runbook("rb-asks", """
              - {name: Which, id: which, ask: Which file, outputs: [{name: file, pattern: "[a-z]+"}]}
              - {name: Touch, command: [touch, "/work/{{steps.which.file}}"], critical: true}

            """);
        await using var worker = await TestWorker.Connect(fixture.Host, $"w-{tenant.Name}", tenant.Name, capabilities: ["ask"]);
        var id = await tenant.Start("rb-asks");
        var run = $"/api/v1/executions/{id}";
        await tenant.Viewer.Until(id, "paused");
        (await supplier.Post($"{run}/answer", new { step_number = 1, values = new { file = "a" } })).Status.ShouldBe(200);
        await worker.TakeAssignment();
        await tenant.Viewer.UntilEvent(id, "approval.notified");

        var item = await Only(supplier);
        item.GetProperty("ineligible_reason").GetString().ShouldBe("self_approval");
        item.GetProperty("values_supplied_by").ToString().ShouldBe("""["sam"]""");
        item.GetProperty("may_decide").ToString().ShouldBe("""["abel","anna"]""");
        (await Only(other)).GetProperty("eligible").GetBoolean().ShouldBeTrue();
        var sam = (await other.Get($"{run}/people"))["items"].EnumerateArray().Single(p => p.GetProperty("name").GetString() == "sam");
        sam.GetProperty("may_decide").GetBoolean().ShouldBeFalse();
        sam.GetProperty("lacks").ToString().ShouldContain("answer");
        (await supplier.Post($"{run}/approve", new { step_number = 2, approved = true })).ShouldBeProblem(403, "self_approval");

        var glass = await tenant.Admin.Post("/api/v1/break-glass", new { ticket_id = "INC-1", reason = "nobody answers", hours = 1 });
        (await tenant.As("root", "admin").Post($"/api/v1/break-glass/{glass["break_glass_id"]}/confirm", new { })).Status.ShouldBe(200);
        (await Only(tenant.As("root", "admin"))).GetProperty("eligible").GetBoolean().ShouldBeTrue();
        (await Only(tenant.As("sam", "admin"))).GetProperty("eligible").GetBoolean().ShouldBeFalse();
    }

    [Fact]
    public async Task TaskOfAnotherGroup_IsNotForTheCaller()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-dba", "  - name: A\n    command: [\"/bin/true\"]\n    critical: true\n    approval: {quorum: \"1 of dba\"}\n");
        await using var worker = await tenant.Worker();
        var id = await tenant.Start("rb-dba");
        await worker.TakeAssignment();
        await tenant.Viewer.UntilEvent(id, "approval.notified");
        (await Only(tenant.Approver)).GetProperty("ineligible_reason").GetString().ShouldBe("not_eligible");
        (await Only(tenant.Approver2)).GetProperty("eligible").GetBoolean().ShouldBeTrue();
    }

    [Fact]
    public async Task OpenTask_ShowsTheWayBack_WhatTheStepCanReach_AndWhyPeopleAreAsked()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-sheet", """
              - name: Empty the cache
                command: ["/bin/true"]
                critical: true
                rollback: {command: ["/bin/echo", "filled again"]}
                targets: ["host:cache-1"]
                network: ["cache-1:6379"]
                writable: ["/srv/cache"]

            """);
        await using var worker = await tenant.Worker();
        var id = await tenant.Start("rb-sheet");
        await worker.TakeAssignment();
        await tenant.Viewer.UntilEvent(id, "approval.notified");
        var item = await Only(tenant.Approver);
        item.GetProperty("rules").EnumerateArray().Select(r => r.GetProperty("id").GetString()).ShouldContain("gate.critical");
        var step = item.GetProperty("steps").EnumerateArray().ShouldHaveSingleItem();
        (step.GetProperty("step_number").GetInt32(), step.GetProperty("name").GetString(), step.GetProperty("irreversible").GetBoolean()).ShouldBe(
            (1, "Empty the cache", false)
        );
        step.GetProperty("rollback").GetProperty("command").ToString().ShouldBe("""["/bin/echo","filled again"]""");
        new[] { "targets", "network", "writable", "credentials" }.Select(name => step.GetProperty(name).ToString())
            .ShouldBe(["""["host:cache-1"]""", """["cache-1:6379"]""", """["/srv/cache"]""", "[]"]);
    }

    [Theory]
    [InlineData("state=closed", "state")]
    [InlineData("limit=0", "limit")]
    [InlineData("cursor=!", "cursor")]
    public async Task WrongParameter_Is400(string query, string field) =>
        (await fixture.NewTenant().Approver.Get($"{Path}?{query}")).ShouldName(field);

    private static async Task<JsonElement> Only(ApiClient client, string query = "")
    {
        var answer = await client.Get(Path + query);
        answer.Status.ShouldBe(200, answer.Text);
        return answer["items"].EnumerateArray().Single();
    }
}
