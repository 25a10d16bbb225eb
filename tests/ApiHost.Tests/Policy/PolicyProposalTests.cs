using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Policy;

/// <summary>Verifies that a policy change takes effect only after a second admin accepts it, and only for that tenant.</summary>
[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed class PolicyProposalTests(ApiFixture fixture)
{
    private const string ProposalsPath = "/api/v1/policy/proposals";
    private const string TouchStep = "  - {name: Touch, command: [/bin/touch, /tmp/x], confidence_score: 0.99}\n";

    private const string PolicyYaml = """
        version: 1
        trusted_folders: [/bin]
        shell_builtins: [echo]
        allow: []
        rules: [{id: no.touch, effect: deny, reason: Nothing is touched., programs: [touch]}]
        """;

    [Fact]
    public async Task Accept_BySecondAdmin_ActivatesPolicyForThatTenantOnly()
    {
        var (tenant, otherTenant) = (fixture.CreateTenant(), fixture.CreateTenant());
        await tenant.SaveRunbookAsync("rb-touch", TouchStep);
        await otherTenant.SaveRunbookAsync("rb-touch", TouchStep);
        var defaultPolicy = await tenant.Admin.GetAsync("/api/v1/policy");
        (defaultPolicy["kept"].GetString(), defaultPolicy["data"].GetString()!.StartsWith('#')).ShouldBe(("shipped", true));

        var id = await ProposePolicyAsync(tenant, PolicyYaml);
        await tenant.StartSessionAsync("rb-touch", "INC-1");
        (await tenant.Admin.PostAsync($"{ProposalsPath}/{id}/accept", new { })).ShouldBeProblem(403, "self_confirm");
        (await tenant.Admin.GetAsync("/api/v1/policy"))["revision"].GetString().ShouldBe(defaultPolicy["revision"].GetString());

        var accepted = await CreateSecondAdmin(tenant).PostAsync($"{ProposalsPath}/{id}/accept", new { notes = "as agreed" });

        accepted.Status.ShouldBe(200, accepted.Text);
        var refused = await tenant.RequestSessionStartAsync("rb-touch", "INC-2", "dev-flex");
        refused.ShouldBeProblem(422, "policy_denied");
        refused["detail"].GetString()!.ShouldContain("rule no.touch in the accepted policy (line 5)");
        await otherTenant.StartSessionAsync("rb-touch", "INC-1");
        var activePolicy = await tenant.Auditor.GetAsync("/api/v1/policy");
        (activePolicy["kept"].GetString(), activePolicy["data"].GetString()).ShouldBe(("accepted", PolicyYaml));
        (activePolicy["proposal"].GetProperty("proposed_by").GetString(), activePolicy["proposal"].GetProperty("decided_by").GetString()).ShouldBe(("ada", "adam"));
        var audit = await tenant.Auditor.GetAsync("/api/v1/audit?action=policy.*");
        audit["items"].EnumerateArray().Select(e => $"{e.GetProperty("actor")} {e.GetProperty("action")} {e.GetProperty("outcome")}")
            .ShouldBe(["adam policy.accept ok", "ada policy.propose ok"]);
    }

    [Fact]
    public async Task Accept_TwoProposalsForSameRevision_OneReturns409()
    {
        var tenant = fixture.CreateTenant();
        var (first, second) = (await ProposePolicyAsync(tenant, PolicyYaml),
            await ProposePolicyAsync(tenant, PolicyYaml.Replace("no.touch", "not.touched", StringComparison.Ordinal)));

        var responses = await Task.WhenAll(CreateSecondAdmin(tenant).PostAsync($"{ProposalsPath}/{first}/accept", new { }), CreateSecondAdmin(tenant).PostAsync($"{ProposalsPath}/{second}/accept", new { }));

        responses.Select(a => a.Status).Order().ToList().ShouldBe([200, 409]);
        responses.Single(a => a.Status == 409).ShouldBeProblem(409, "policy_changed");
        var open = await tenant.Admin.GetAsync(ProposalsPath + "?state=open");
        var remainingId = open["items"].EnumerateArray().Single().GetProperty("proposal_id").GetString();
        (await tenant.Admin.PostAsync($"{ProposalsPath}/{remainingId}/decline", new { notes = "outdated" }))["state"].GetString().ShouldBe("declined");
        (await CreateSecondAdmin(tenant).PostAsync($"{ProposalsPath}/{remainingId}/accept", new { })).ShouldBeProblem(409, "proposal_decided");
    }

    [Fact]
    public async Task Propose_InvalidOrUnchangedPolicy_IsRejected()
    {
        var tenant = fixture.CreateTenant();

        var invalid = await tenant.Admin.PostAsync(ProposalsPath, new { data = PolicyYaml + "\nrequirements: [{id: a, when: now.hour = 3, deny: No}]", reason = "r" });
        var unchanged = await tenant.Admin.PostAsync(ProposalsPath, new { data = (await tenant.Admin.GetAsync("/api/v1/policy"))["data"].GetString(), reason = "r" });

        invalid.ShouldHaveFieldError("data");
        invalid.Text.ShouldContain("line 6, column 30: requirements[0].when: Unexpected character =; use ==.");
        unchanged.ShouldHaveFieldError("data");
        (await tenant.Admin.GetAsync(ProposalsPath))["items"].GetArrayLength().ShouldBe(0);
    }

    [Fact]
    public async Task Propose_SameTextTwice_CreatesOneProposal()
    {
        var tenant = fixture.CreateTenant();

        var id = await ProposePolicyAsync(tenant, PolicyYaml);

        (await ProposePolicyAsync(tenant, PolicyYaml)).ShouldBe(id);
        var proposal = await CreateSecondAdmin(tenant).GetAsync($"{ProposalsPath}/{id}");
        (proposal["data"].GetString(), proposal["former"].GetString()!.Contains("allow:", StringComparison.Ordinal)).ShouldBe((PolicyYaml, true));
        (await tenant.Operator.GetAsync($"{ProposalsPath}/{id}")).ShouldBeProblem(403, "forbidden");
        (await fixture.CreateTenant().Admin.GetAsync($"{ProposalsPath}/{id}")).ShouldBeProblem(404, "not_found");
    }

    [Fact]
    public async Task CheckPolicy_LikelyMistakes_ReturnsWarningsWithLineNumbers()
    {
        var tenant = fixture.CreateTenant();
        await tenant.Approver.GetAsync("/api/v1/executions");

        var check = await tenant.Admin.PostAsync("/api/v1/policy/check", new
        {
            data = PolicyYaml + """

                requirements:
                  - {id: payments, when: environment == 'prod', approval: 2 of paymnts}
                  - {id: never, when: environment == 'prod', deny: Nothing changes}
                  - {id: night, when: environment == 'dev', approval: 1 of on-call(nights)}
                """,
        });
        var misspelled = await tenant.Admin.PostAsync("/api/v1/policy/check", new { data = PolicyYaml + "\nrequirements: [{id: a, when: enviroment == 'prod', deny: No}]" });

        check["problems"].GetArrayLength().ShouldBe(0, check.Text);
        check["doubts"].EnumerateArray().Select(d => $"{d.GetProperty("line")} {d.GetProperty("message").GetString()}").ShouldMentionEach(
            "7 Requirement payments ... 2 of paymnts ... never (line 8)",
            "7 Requirement payments ... role paymnts",
            "9 Requirement night ... nights ... not exist");
        misspelled["problems"][0].GetProperty("message").GetString()!.ShouldContain("environment");
    }

    [Fact]
    public async Task Propose_PolicyConfiguredFromFile_Returns409()
    {
        var file = System.IO.Path.GetTempFileName();
        await File.WriteAllTextAsync(file, PolicyYaml);
        await using (var host = await TestApiServer.StartAsync(new() { ["POLICY:DATA"] = file }))
        {
            var tenant = new TestTenant(host, "acme");

            (await tenant.Admin.PostAsync(ProposalsPath, new { data = PolicyYaml + "\n", reason = "r" })).ShouldBeProblem(409, "policy_in_file");

            var policy = await tenant.Admin.GetAsync("/api/v1/policy");
            (policy["kept"].GetString(), policy["file"].GetString(), policy["data"].GetString()).ShouldBe(("file", file, PolicyYaml));
        }

        File.Delete(file);
    }

    [Fact]
    public async Task StartSession_ActivePolicyUnreadable_IsDeniedUntilReplaced()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-touch", TouchStep);
        var id = await ProposePolicyAsync(tenant, PolicyYaml);
        // Simulate a policy that a server on another release accepted before this server first loaded it.
        await AcceptDirectlyInDatabaseAsync(tenant, id, "version: 99");
        // Accepting another tenant's proposal makes the server reload policies immediately.
        var otherTenant = fixture.CreateTenant();
        await CreateSecondAdmin(otherTenant).PostAsync($"{ProposalsPath}/{await ProposePolicyAsync(otherTenant, PolicyYaml)}/accept", new { });

        var refused = await tenant.RequestSessionStartAsync("rb-touch", "INC-1", "dev-flex");
        refused.ShouldBeProblem(422, "policy_denied");
        refused["detail"].GetString()!.ShouldContain("line 1, column 10");
        (await tenant.Admin.GetAsync("/api/v1/policy"))["problem"].GetString()!.ShouldContain("line 1, column 10");

        var fixedProposalId = await ProposePolicyAsync(tenant, PolicyYaml.Replace("touch]", "shred]", StringComparison.Ordinal));
        (await CreateSecondAdmin(tenant).PostAsync($"{ProposalsPath}/{fixedProposalId}/accept", new { })).Status.ShouldBe(200);
        await tenant.StartSessionAsync("rb-touch", "INC-1");
    }

    [Fact]
    public async Task GetPolicy_AcceptedOnAnotherServer_ReturnsNewPolicy()
    {
        var tenant = fixture.CreateTenant();
        await AcceptDirectlyInDatabaseAsync(tenant, await ProposePolicyAsync(tenant, PolicyYaml), PolicyYaml);

        (await tenant.Admin.GetAsync("/api/v1/policy"))["kept"].GetString().ShouldBe("accepted");
    }

    private static Task AcceptDirectlyInDatabaseAsync(TestTenant tenant, string id, string data) => tenant.Host.ExecuteSqlAsync($"""
        UPDATE policy_proposals SET state = 'accepted', data = '{data.Replace("'", "''", StringComparison.Ordinal)}' WHERE proposal_id = '{id}';
        INSERT INTO policies (tenant_id, revision, proposal_id, digest)
        VALUES ('{tenant.Name}', 1, '{id}', '{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(data)))}')
        """);

    private static TestApiClient CreateSecondAdmin(TestTenant tenant) => tenant.CreateClient("adam", "admin");

    private static async Task<string> ProposePolicyAsync(TestTenant tenant, string data)
    {
        var proposed = await tenant.Admin.PostAsync(ProposalsPath, new { data, reason = "the auditors ask for it" });
        proposed.Status.ShouldBe(201, proposed.Text);
        return proposed["proposal_id"].GetString()!;
    }
}
