using System.IO.Compression;
using Cavra.Actors.ApiHost.Tests.Support;
using static Cavra.Actors.ApiHost.Tests.Teams.TwoTeams;

namespace Cavra.Actors.ApiHost.Tests.Targets;

/// <summary>Shows that a kind of target needs no line in the product, by using <see cref="VendorKind"/> in prod.</summary>
[Trait("Tier", "Slow")]
public sealed partial class FourthKindTests(VendorFixture fixture) : IClassFixture<VendorFixture>
{
    private TestApiClient Member => fixture.Teams.Member;

    private TestApiClient Outsider => fixture.Teams.Outsider;

    [Fact]
    public async Task Read_OfOwnTeam_JustRuns()
    {
        fixture.AddVendor("status");

        var run = await StartAsync(CreateRead("status"));

        var view = await Member.WaitForStateAsync(run, "completed");
        view.GetProperty("approvals").GetArrayLength().ShouldBe(0);
        view.GetProperty("steps")[0].GetProperty("target").ToString().ShouldBe("""{"kind":"vendor","name":"status"}""");
        (await ReadOutputAsync(run)).ShouldContain("status is off");
    }

    [Fact]
    public async Task Change_Approved_RunsWithTheTargetsLogin_AndIsExportedAndUndone()
    {
        fixture.AddVendor("billing");
        var run = await StartAsync(CreateChange("billing"));
        await Member.WaitForStateAsync(run, "waiting_for_approval");
        fixture.Flags["billing"].ShouldBe("off");

        await ApproveAndCompleteAsync(run);

        fixture.Flags["billing"].ShouldBe("on");
        var output = await ReadOutputAsync(run);
        output.ShouldContain("accepted");
        output.ShouldNotContain(VendorFixture.Token);
        (await ReadEvidenceAsync(run)).ShouldContain("vendor/billing");
        var undo = await Expect(Member.PostAsync($"/api/v1/executions/{run}/undo", new { }));
        await ApproveAndCompleteAsync(undo["session_id"].GetInt64());
        fixture.Flags["billing"].ShouldBe("off");
    }

    [Fact]
    public async Task AnotherTeam_IsRefused_AndFindsNothing()
    {
        fixture.AddVendor("ledger");
        var read = await StartAsync(CreateRead("ledger"));
        var change = await StartAsync(CreateChange("ledger"));
        await Member.WaitForStateAsync(change, "waiting_for_approval");

        (await Outsider.PostAsync("/api/v1/commands", CreateRead("ledger"))).ShouldBeProblem(403, "access_denied");
        (await VoteAsync(change, Outsider)).Status.ShouldBeOneOf(403, 404);
        (await ListAsync(Member, "executions?target=vendor/ledger", "session_id")).ShouldBe([$"{change}", $"{read}"]);
        (await ListAsync(Member, "executions?target=vendor/ledger&changes=true", "session_id")).ShouldBe([$"{change}"]);
        (await ListAsync(Outsider, "executions?target=vendor/ledger", "session_id")).ShouldBeEmpty();
        (await ListAsync(fixture.Teams.Lead, "credentials/cred-vendor/usage", "name")).ShouldContain("ledger");
    }

    [Fact]
    public async Task Draft_OfAnInvestigation_KeepsTheTarget_AndStaysWithItsTeam()
    {
        fixture.AddVendor("drafted");
        var read = new { command = $"curl -fsS http://{fixture.Endpoint}/drafted", target = "vendor/drafted", ticket_id = "INC-7" };
        var run = await Member.WaitForStateAsync(await StartAsync(read), "completed");

        var draft = await Expect(Member.GetAsync($"/api/v1/investigations/{run.GetProperty("parent_id")}/draft"));

        draft.Text.ShouldContain("# target: vendor/drafted");
        draft.Text.ShouldContain("id: rb-pay-");
    }

    [Fact]
    public async Task Change_WhileAnotherRunHoldsTheTarget_Waits()
    {
        fixture.AddVendor("mail");
        var steps = CreateStep("mail", "first") + "\n  - {name: Look, ask: Is it fine?}";
        await Expect(SaveRunbookAsync(fixture.Teams.Lead, "rb-pay-mail", steps));
        var holder = await StartRunbookAsync("rb-pay-mail");
        await ApproveAsync(holder);
        await Wait.UntilAsync(() => Task.FromResult(fixture.Flags["mail"] == "first"));

        var waiter = await StartAsync(CreateChange("mail"));

        await Wait.UntilAsync(async () =>
        {
            if ((await Member.GetAsync($"/api/v1/executions/{waiter}"))["state"].ToString() == "waiting_for_approval")
                await VoteAsync(waiter, fixture.Teams.Lead);
            var why = await Member.GetAsync($"/api/v1/executions/{waiter}/why");
            return why.Text.Contains($"\"held_by_session\":{holder}", StringComparison.Ordinal);
        });
        fixture.Flags["mail"].ShouldBe("first");
    }

    [Fact]
    public async Task StandingApproval_CoversTheTarget_UntilItPointsElsewhere()
    {
        var vendor = fixture.AddVendor("search");
        await Expect(SaveRunbookAsync(fixture.Teams.Lead, "rb-pay-search", CreateStep("search", "granted")));
        var request = new { group = "payments", runbook_id = "rb-pay-search", seconds = 3600, max_runs = 5 };
        var asked = await ApproveAndCompleteAsync((await Expect(Member.PostAsync("/api/v1/grants", request)))["session_id"].GetInt64());
        var grant = await Member.GetAsync($"/api/v1/grants/{asked.GetProperty("approvals")[0].GetProperty("grant_id")}");
        grant.Text.ShouldContain("\"kind\":\"vendor\"");

        await Member.WaitForStateAsync(await StartRunbookAsync("rb-pay-search"), "completed");
        fixture.Inventory.Put(vendor with { Labels = vendor.Labels.Add("account", "another") });

        fixture.Flags["search"].ShouldBe("granted");
        await Member.WaitForStateAsync(await StartRunbookAsync("rb-pay-search"), "waiting_for_approval");
    }

    [Theory]
    [InlineData("moved", "has other settings")]
    [InlineData("frozen", "The vendor is frozen")]
    public async Task Target_EditedBeforeTheApproval_StopsTheChange(string edit, string reason)
    {
        var vendor = fixture.AddVendor(edit);
        var run = await StartAsync(CreateChange(edit));
        await Member.WaitForStateAsync(run, "waiting_for_approval");

        fixture.Inventory.Put(edit == "moved" ? vendor with { Endpoint = "127.0.0.1:1" } : vendor with { Labels = vendor.Labels.Add("frozen", "yes") });
        await VoteAsync(run, fixture.Teams.Lead);

        (await Member.WaitForStateAsync(run, "paused", "failed")).ToString().ShouldContain(reason);
        fixture.Flags[edit].ShouldBe("off");
    }

    [Theory]
    [InlineData("queue/billing", "target_invalid", "no kind of target named 'queue'")]
    [InlineData("vendor/nobody", "target_invalid", "not in the inventory")]
    [InlineData("billing", "validation_failed", "KIND/NAME")]
    [InlineData("cluster/eu", "validation_failed", "`cluster`")]
    public async Task Target_ThatCannotBeUsed_IsRefused(string target, string code, string reason)
    {
        var response = await Member.PostAsync("/api/v1/commands", new { command = "true", target, environment = "prod" });

        response.Code.ShouldBe(code, response.Text);
        response["detail"].ToString().ShouldContain(reason);
    }

    [Fact]
    public async Task Login_OfATarget_CannotBeDeclaredByAnotherStep()
    {
        fixture.AddVendor("owner");
        await Expect(SaveRunbookAsync(fixture.Teams.Lead, "rb-pay-steal", "{name: S, command: [date], credentials: [{id: cred-vendor, env: T}]}"));

        (await Member.PostAsync("/api/v1/executions", new { runbook_id = "rb-pay-steal" })).ShouldBeProblem(422, "target_invalid");
    }

    private static Task<TestApiResponse> VoteAsync(long run, TestApiClient approver) =>
        approver.PostAsync($"/api/v1/executions/{run}/approve", new { step_number = 1, approved = true });

    private string FormatPut(string name, string value) =>
        $"curl -fsS -X PUT -H \"Authorization: Bearer $VENDOR_TOKEN\" http://{fixture.Endpoint}/{name}/{value}";

    private object CreateRead(string name) => new { command = $"curl -fsS http://{fixture.Endpoint}/{name}", target = $"vendor/{name}" };

    private object CreateChange(string name) =>
        new { command = FormatPut(name, "on"), rollback = FormatPut(name, "off"), target = $"vendor/{name}", reason = "a test" };

    private string CreateStep(string name, string value) =>
        $"{{name: Set, target: vendor/{name}, shell: true, command: '{FormatPut(name, value)}', rollback: {{shell: true, command: '{FormatPut(name, "off")}'}}}}";

    private async Task<long> StartAsync(object command) => (await Expect(Member.PostAsync("/api/v1/commands", command)))["session_id"].GetInt64();

    private async Task<long> StartRunbookAsync(string id) =>
        (await Expect(Member.PostAsync("/api/v1/executions", new { runbook_id = id })))["session_id"].GetInt64();

    private async Task ApproveAsync(long run)
    {
        await Member.WaitForStateAsync(run, "waiting_for_approval");
        await Expect(VoteAsync(run, fixture.Teams.Lead));
    }

    private async Task<JsonElement> ApproveAndCompleteAsync(long run)
    {
        await ApproveAsync(run);
        return await Member.WaitForStateAsync(run, "completed");
    }

    private async Task<string> ReadOutputAsync(long run) => (await Expect(Member.GetAsync($"/api/v1/executions/{run}/steps/1/output"))).Text;

    private async Task<string> ReadEvidenceAsync(long run)
    {
        var bundle = await fixture.Teams.Tenant.Auditor.Http.GetByteArrayAsync(new Uri($"/api/v1/executions/{run}/evidence", UriKind.Relative));
        using var archive = new ZipArchive(new MemoryStream(bundle));
        return string.Concat(archive.Entries.Select(entry =>
        {
            using var reader = new StreamReader(entry.Open());
            return reader.ReadToEnd();
        }));
    }
}
