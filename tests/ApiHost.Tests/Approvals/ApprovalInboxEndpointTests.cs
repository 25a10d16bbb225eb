using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Approvals;

[Collection(ApiCollection.Name)]
public sealed class ApprovalInboxEndpointTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/approvals";

    [Fact]
    public async Task ListApprovals_OpenApproval_ReportsCallerEligibility()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveGatedRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-gated");
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForEventAsync(id, "approval.notified");
        var item = await GetSingleApprovalAsync(tenant.Approver);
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
        (await GetSingleApprovalAsync(tenant.Viewer)).GetProperty("ineligible_reason").GetString().ShouldBe("forbidden");
        (await GetSingleApprovalAsync(tenant.CreateClient("otto", "operator", "approver"))).GetProperty("ineligible_reason").GetString().ShouldBe("self_approval");
        (await fixture.CreateTenant().Approver.GetAsync(BasePath))["items"].GetArrayLength().ShouldBe(0);
        await tenant.Approver.PostAsync($"/api/v1/executions/{id}/approve", new { step_number = 1, approved = true });
        (await tenant.Approver.GetAsync(BasePath))["items"].GetArrayLength().ShouldBe(0);
        var decided = await GetSingleApprovalAsync(tenant.Approver, "?state=decided");
        decided.GetProperty("state").GetString().ShouldBe("approved");
        decided.GetProperty("ineligible_reason").GetString().ShouldBe("already_decided");
        decided.GetProperty("seconds_left").GetInt64().ShouldBe(0);
        await GetSingleApprovalAsync(tenant.Approver, "?state=all");
    }

    [Fact]
    public async Task ListApprovals_UserWhoSuppliedValue_IsIneligibleEvenUnderBreakGlass()
    {
        var tenant = fixture.CreateTenant();
        var (supplier, other) = (tenant.CreateClient("sam", "approver", "admin"), tenant.Approver);
        await tenant.SaveRunbookAsync("rb-asks", """
              - {name: Which, id: which, ask: Which file, outputs: [{name: file, pattern: "[a-z]+"}]}
              - {name: Touch, command: [touch, "/work/{{steps.which.file}}"], critical: true}

            """);
        await using var worker = await TestWorker.ConnectAsync(fixture.Host, $"w-{tenant.Name}", tenant.Name);
        var id = await tenant.StartSessionAsync("rb-asks");
        var sessionPath = $"/api/v1/executions/{id}";
        await tenant.Viewer.WaitForStateAsync(id, "paused");
        (await supplier.PostAsync($"{sessionPath}/answer", new { step_number = 1, values = new { file = "a" } })).Status.ShouldBe(200);
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForEventAsync(id, "approval.notified");

        var item = await GetSingleApprovalAsync(supplier);
        item.GetProperty("ineligible_reason").GetString().ShouldBe("self_approval");
        item.GetProperty("values_supplied_by").ToString().ShouldBe("""["sam"]""");
        item.GetProperty("may_decide").ToString().ShouldBe("""["abel","anna"]""");
        (await GetSingleApprovalAsync(other)).GetProperty("eligible").GetBoolean().ShouldBeTrue();
        var sam = (await other.GetAsync($"{sessionPath}/people"))["items"].EnumerateArray().Single(p => p.GetProperty("name").GetString() == "sam");
        sam.GetProperty("may_decide").GetBoolean().ShouldBeFalse();
        sam.GetProperty("lacks").ToString().ShouldContain("answer");
        (await supplier.PostAsync($"{sessionPath}/approve", new { step_number = 2, approved = true })).ShouldBeProblem(403, "self_approval");

        var breakGlassGrant = await tenant.Admin.PostAsync("/api/v1/break-glass", new { ticket_id = "INC-1", reason = "nobody answers", hours = 1 });
        (await tenant.CreateClient("root", "admin").PostAsync($"/api/v1/break-glass/{breakGlassGrant["break_glass_id"]}/confirm", new { })).Status.ShouldBe(200);
        (await GetSingleApprovalAsync(tenant.CreateClient("root", "admin"))).GetProperty("eligible").GetBoolean().ShouldBeTrue();
        (await GetSingleApprovalAsync(tenant.CreateClient("sam", "admin"))).GetProperty("eligible").GetBoolean().ShouldBeFalse();
    }

    [Fact]
    public async Task ListApprovals_QuorumOfOtherGroup_MarksCallerIneligible()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-dba", "  - name: A\n    command: [\"/bin/true\"]\n    critical: true\n    approval: {quorum: \"1 of dba\"}\n");
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-dba");
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForEventAsync(id, "approval.notified");
        (await GetSingleApprovalAsync(tenant.Approver)).GetProperty("ineligible_reason").GetString().ShouldBe("not_eligible");
        (await GetSingleApprovalAsync(tenant.Approver2)).GetProperty("eligible").GetBoolean().ShouldBeTrue();
    }

    [Fact]
    public async Task ListApprovals_OpenApproval_IncludesRollbackAccessAndRules()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-sheet", """
              - name: Empty the cache
                command: ["/bin/true"]
                critical: true
                rollback: {command: ["/bin/echo", "filled again"]}
                targets: ["host:cache-1"]
                network: ["cache-1:6379"]
                writable: ["/srv/cache"]

            """);
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-sheet");
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForEventAsync(id, "approval.notified");
        var item = await GetSingleApprovalAsync(tenant.Approver);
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
    public async Task ListApprovals_InvalidParameter_Returns400(string query, string field) =>
        (await fixture.CreateTenant().Approver.GetAsync($"{BasePath}?{query}")).ShouldHaveFieldError(field);

    private static async Task<JsonElement> GetSingleApprovalAsync(TestApiClient client, string query = "")
    {
        var response = await client.GetAsync(BasePath + query);
        response.Status.ShouldBe(200, response.Text);
        return response["items"].EnumerateArray().Single();
    }
}
