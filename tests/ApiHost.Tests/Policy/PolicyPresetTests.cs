using System.IO.Compression;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.Policy;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Proposals;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Policy;

/// <summary>Follows a preset from the admin's choice to the workers and the evidence.</summary>
[Collection(ApiCollection.Name)]
public sealed class PolicyPresetTests(ApiFixture fixture)
{
    private const string PresetPath = "/api/v1/policy/preset";
    private const string ReadStep = "  - {name: Read, command: [uptime]}\n";

    private static readonly object Team = new { preset = "team" };

    [Fact]
    public async Task StoredTeamPolicy_DoctorsSuggestion_ProposesTheWholePresetAndShowsWhatLoosens()
    {
        var tenant = fixture.CreateTenant();
        await tenant.AcceptStoredPolicyAsync("preset: team\n");
        (await GetEffectiveAsync(tenant)).ShouldMention("root_logins: privileged ... read_grants: never");
        (await tenant.Admin.GetAsync("/api/v1/diagnostics")).Text.ShouldContain("cavra policy preset team");

        var proposal = (await tenant.Admin.PostAsync(PresetPath, Team))["proposal"];

        proposal.GetProperty("effects").ToString().ShouldMention("read_grants: offer ... unknown_changes: one_approval");
        await AcceptAsync(tenant, proposal);
        (await GetEffectiveAsync(tenant)).ShouldMention("root_logins: privileged ... read_grants: offer");
        (await ChooseAsync(tenant, "team")).ShouldBe("unchanged");
        (await tenant.Admin.GetAsync("/api/v1/diagnostics")).Text.ShouldNotContain("cavra policy preset team");
    }

    [Fact]
    public async Task StoredTeamPolicy_TwoAccessEntriesProposedAtOnce_BecomesNoLooser()
    {
        var tenant = fixture.CreateTenant();
        await tenant.AcceptStoredPolicyAsync("preset: team\n");
        var first = await tenant.Admin.PostAsync("/api/v1/access", new { group = "pay", targets = "team=pay" });
        var second = await tenant.Admin.PostAsync("/api/v1/access", new { group = "web", targets = "team=web" });

        await AcceptAsync(tenant, first.Json);
        await AcceptAsync(tenant, second.Json);

        (await GetEffectiveAsync(tenant)).ShouldMention("read_grants: never ... team=pay ... team=web");
    }

    [Fact]
    public async Task StoredTeamPolicy_WorkerFollowsTheServer_ReceivesItsMeaning()
    {
        var tenant = fixture.CreateTenant();
        await tenant.AcceptStoredPolicyAsync("preset: team\n");

        var assignment = await ReceiveAssignmentAsync(tenant, WorkerPolicyLabel.Accepted);

        assignment["policy"]!.ToString().ShouldContain("unknown_changes: two_approvals");
    }

    [Fact]
    public async Task NewInstallation_WorkerWithPolicyFile_IsToldToUseTheWholePreset()
    {
        var tenant = fixture.CreateTenant();
        await tenant.AcceptPolicyAsync("preset: team\n");

        var assignment = await ReceiveAssignmentAsync(tenant, "file:0123");

        assignment["uses_whole_preset"]!.GetValue<bool>().ShouldBeTrue();
    }

    [Fact]
    public async Task Choose_NewTenant_ActivatesOnceAndIsAudited()
    {
        var tenant = fixture.CreateTenant();
        await tenant.StartSessionAsync(await tenant.SaveHarmlessRunbookAsync());
        var overview = await tenant.Admin.GetAsync(PresetPath);
        (overview["current"].GetString(), overview["can_choose_alone"].GetBoolean()).ShouldBe(("strict", true));

        (await ChooseAsync(tenant, "team")).ShouldBe("active");

        var policy = await tenant.Auditor.GetAsync("/api/v1/policy");
        (policy["preset"].GetString(), policy["data"].GetString()).ShouldBe(("team", "preset: team\n"));
        (await GetEffectiveAsync(tenant)).ShouldMention("reads: automatic ... read_grants: offer");
        var entry = (await tenant.Auditor.GetAsync("/api/v1/audit?action=policy.*"))["items"].EnumerateArray().Single();
        $"{entry.GetProperty("actor")} {entry.GetProperty("action")}".ShouldBe("ada policy.preset");
        entry.GetProperty("detail").GetString()!.ShouldContain("preset team");
        (await ChooseAsync(tenant, "team")).ShouldBe("unchanged");
        (await ChooseAsync(tenant, "strict")).ShouldBe("proposed");
    }

    [Fact]
    public async Task Choose_StrictInNewTenant_UsesUpTheChoice()
    {
        var tenant = fixture.CreateTenant();

        (await ChooseAsync(tenant, "strict")).ShouldBe("active");

        (await ChooseAsync(tenant, "team")).ShouldBe("proposed");
    }

    [Fact]
    public async Task Choose_Concurrently_ActivatesOne()
    {
        var tenant = fixture.CreateTenant();

        var responses = await Task.WhenAll(Enumerable.Range(0, 8).Select(
            n => tenant.CreateClient($"admin{n}", "admin").PostAsync(PresetPath, new { preset = n % 2 == 0 ? "team" : "strict" })));

        responses.Count(r => r.Status == 200 && r["state"].GetString() == "active").ShouldBe(1);
        responses.ShouldAllBe(r => r.Status == 200 || r.Code == "policy_changed");
        (await tenant.Admin.GetAsync("/api/v1/policy/proposals?state=accepted"))["items"].GetArrayLength().ShouldBe(1);
        (await tenant.Auditor.GetAsync("/api/v1/audit?action=policy.preset"))["items"].GetArrayLength().ShouldBe(1);
    }

    [Fact]
    public async Task Choose_AfterProdRun_NeedsSecondAdmin()
    {
        var tenant = fixture.CreateTenant();
        await tenant.StartSessionAsync(await tenant.SaveRunbookAsync("rb-read", ReadStep), profile: "prod-standard");

        var proposal = (await tenant.Admin.PostAsync(PresetPath, Team))["proposal"];

        (proposal.GetProperty("state").GetString(), proposal.GetProperty("preset").GetString()).ShouldBe(("open", "team"));
        var trial = await tenant.Admin.PostAsync("/api/v1/policy/trials", new { data = "preset: team" });
        trial["changes"].EnumerateArray().Single().GetProperty("effect").GetString().ShouldBe("nobody");
        var acceptPath = $"/api/v1/policy/proposals/{proposal.GetProperty("proposal_id")}/accept";
        (await tenant.Admin.PostAsync(acceptPath, new { })).ShouldBeProblem(403, "self_confirm");
        (await tenant.Admin.GetAsync(PresetPath))["current"].GetString().ShouldBe("strict");
        (await tenant.CreateClient("adam", "admin").PostAsync(acceptPath, new { })).Status.ShouldBe(200);
        (await tenant.Admin.GetAsync(PresetPath))["current"].GetString().ShouldBe("team");
    }

    [Theory]
    [InlineData(SessionSource.Agent)]
    [InlineData(SessionSource.Account)]
    public async Task Choose_ProgramWithAdminRole_OnlyProposes(SessionSource source)
    {
        var tenant = fixture.CreateTenant();
        var program = new Actor { Subject = "bot", Tenant = new(tenant.Name), Roles = ["admin"], Source = source };

        var outcome = await fixture.Host.Api.Services.GetRequiredService<PolicyPresetService>()
            .ChoosePresetAsync(new(program, null), "team", null, default);

        outcome.Item!.State.ShouldBe(PresetChoiceState.Proposed);
    }

    [Fact]
    public async Task Choose_InvalidRequest_IsRefused()
    {
        var tenant = fixture.CreateTenant();

        (await tenant.Admin.PostAsync(PresetPath, new { preset = "loose" })).ShouldHaveFieldError("preset");
        (await tenant.Admin.PostAsync(PresetPath, new { })).ShouldHaveFieldError("preset");
        (await tenant.Auditor.PostAsync(PresetPath, Team)).ShouldBeProblem(403, "forbidden");
    }

    [Theory]
    [InlineData("allow: [{programs: [sh]}]\nrules: []\ncritical_runbooks: [rb-db-*]")]
    [InlineData("allow: [{programs: [git], arguments: [[pull]]}]\nrules: []")]
    [InlineData("allow: [{programs: ['*'], reads: true}]\nrules: []")]
    [InlineData("allow: [{programs: [sh]}]\nrules: [{id: a, effect: deny, reason: R., programs: [fdisk], except_reads: true}]")]
    public async Task Accept_PolicyWithOptionalField_IsAccepted(string sections)
    {
        var (tenant, services) = (fixture.CreateTenant(), fixture.Host.Api.Services);
        var service = ActivatorUtilities.CreateInstance<PolicyProposalService>(services);
        var author = new ChangeAuthor(new Actor { Subject = "second-admin", Tenant = new(tenant.Name), Roles = ["admin"] }, null);
        var data = $"version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\n{sections}";
        var id = (await tenant.Admin.PostAsync("/api/v1/policy/proposals", new { data, reason = "r" }))["proposal_id"].GetString();
        var proposal = await services.GetRequiredService<IProposalStore<PolicyProposal>>().FindAsync(author.Actor.Tenant, id!, default);

        var decided = await service.DecideAsync(author, proposal!, ProposalState.Accepted, null, default);

        decided.Refusal.ShouldBeNull();
    }

    [Fact]
    public async Task Run_WorkerDoesNotAcceptPreset_WaitsAndSaysWhy()
    {
        const string Fix = "restart it with `--policy team`";
        var tenant = fixture.CreateTenant();
        await using var local = await TestWorker.ConnectWithPolicyAsync(tenant.Host, "w-local-" + tenant.Name, tenant.Name, WorkerPolicyLabel.Default);
        await tenant.SaveRunbookAsync("rb-read", ReadStep);

        (await tenant.Admin.PostAsync(PresetPath, Team))["warnings"].EnumerateArray().Select(w => w.GetString()!)
            .ShouldContain(w => w.Contains(local.Id) && w.Contains(Fix));
        var preview = await tenant.Operator.PostAsync(
            "/api/v1/executions/preview", new { ticket_id = "INC-1", runbook_id = "rb-read", environment_profile = "staging-standard" });
        var id = await tenant.StartSessionAsync("rb-read", profile: "staging-standard");

        preview["warnings"][0].GetString()!.ShouldContain(Fix);
        (await tenant.Viewer.GetAsync("/api/v1/workers"))["items"].EnumerateArray().Single(w => w.GetProperty("worker_id").GetString() == local.Id)
            .GetProperty("preset_problem").GetString()!.ShouldContain(Fix);
        (await tenant.Viewer.GetAsync($"/api/v1/executions/{id}/why")).Text.ShouldContain("does not accept the team preset");
        await using var accepting = await tenant.ConnectWorkerAsync();
        (await accepting.ReceiveFrameAsync("session.assign"))["session_id"]!.GetValue<long>().ShouldBe(id);
    }

    [Fact]
    public async Task Evidence_RunUnderPreset_RecordsIt()
    {
        var tenant = fixture.CreateTenant();
        await ChooseAsync(tenant, "team");
        var id = await tenant.StartSessionAsync(await tenant.SaveRunbookAsync("rb-read", ReadStep), profile: "prod-standard");

        var bundle = await tenant.Auditor.Http.GetByteArrayAsync(new Uri($"/api/v1/executions/{id}/evidence", UriKind.Relative));

        using var zip = new ZipArchive(new MemoryStream(bundle));
        using var policy = await JsonDocument.ParseAsync(await zip.GetEntry("policy.json")!.OpenAsync());
        policy.RootElement.GetProperty("plan").GetProperty("policy_preset").GetString().ShouldBe("team");
    }

    private static async Task<JsonNode> ReceiveAssignmentAsync(TestTenant tenant, string policyLabel)
    {
        await using var worker = await TestWorker.ConnectWithPolicyAsync(
            tenant.Host, "w-" + tenant.Name, tenant.Name, policyLabel, WorkerPresetRules.Capability);
        await tenant.StartSessionAsync(await tenant.SaveRunbookAsync("rb-read", ReadStep), profile: "staging-standard");
        return await worker.ReceiveFrameAsync("session.assign");
    }

    private static async Task<string> GetEffectiveAsync(TestTenant tenant) =>
        (await tenant.Admin.GetAsync("/api/v1/policy"))["effective"].GetString()!.ReplaceLineEndings(" ");

    private static async Task AcceptAsync(TestTenant tenant, JsonElement proposal)
    {
        var path = $"/api/v1/policy/proposals/{proposal.GetProperty("proposal_id")}/accept";
        var accepted = await tenant.CreateClient("adam", "admin").PostAsync(path, new { });
        accepted.Status.ShouldBe(200, accepted.Text);
    }

    private static async Task<string?> ChooseAsync(TestTenant tenant, string preset)
    {
        var response = await tenant.Admin.PostAsync(PresetPath, new { preset });
        response.Status.ShouldBe(200, response.Text);
        return response["state"].GetString();
    }
}
