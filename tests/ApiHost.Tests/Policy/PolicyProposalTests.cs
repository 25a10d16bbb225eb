using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Policy;

/// <summary>Verifies that a policy change takes effect only after a second admin accepts it, and only for that tenant.</summary>
[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed class PolicyProposalTests(ApiFixture fixture)
{
    private const string Path = "/api/v1/policy/proposals";
    private const string Touch = "  - {name: Touch, command: [/bin/touch, /tmp/x], confidence_score: 0.99}\n";

    private const string Data = """
        version: 1
        trusted_folders: [/bin]
        shell_builtins: [echo]
        allow: []
        rules: [{id: no.touch, effect: deny, reason: Nothing is touched., programs: [touch]}]
        """;

    [Fact]
    public async Task SecondAdminAccepts_ItIsInForceForThatTenantAlone_AndTheAuditLogHasBoth()
    {
        var (tenant, other) = (fixture.NewTenant(), fixture.NewTenant());
        await tenant.Runbook("rb-touch", Touch);
        await other.Runbook("rb-touch", Touch);
        var shipped = await tenant.Admin.Get("/api/v1/policy");
        (shipped["kept"].GetString(), shipped["data"].GetString()!.StartsWith('#')).ShouldBe(("shipped", true));

        var id = await Propose(tenant, Data);
        await tenant.Start("rb-touch", "INC-1");
        (await tenant.Admin.Post($"{Path}/{id}/accept", new { })).ShouldBeProblem(403, "self_confirm");
        (await tenant.Admin.Get("/api/v1/policy"))["revision"].GetString().ShouldBe(shipped["revision"].GetString());

        var accepted = await Second(tenant).Post($"{Path}/{id}/accept", new { notes = "as agreed" });

        accepted.Status.ShouldBe(200, accepted.Text);
        var refused = await tenant.TryStart("rb-touch", "INC-2", "dev-flex");
        refused.ShouldBeProblem(422, "policy_denied");
        refused["detail"].GetString()!.ShouldContain("rule no.touch in the accepted policy (line 5)");
        await other.Start("rb-touch", "INC-1");
        var inForce = await tenant.Auditor.Get("/api/v1/policy");
        (inForce["kept"].GetString(), inForce["data"].GetString()).ShouldBe(("accepted", Data));
        (inForce["proposal"].GetProperty("proposed_by").GetString(), inForce["proposal"].GetProperty("decided_by").GetString()).ShouldBe(("ada", "adam"));
        var audit = await tenant.Auditor.Get("/api/v1/audit?action=policy.*");
        audit["items"].EnumerateArray().Select(e => $"{e.GetProperty("actor")} {e.GetProperty("action")} {e.GetProperty("outcome")}")
            .ShouldBe(["adam policy.accept ok", "ada policy.propose ok"]);
    }

    [Fact]
    public async Task TwoReplaceTheSamePolicy_TheSecondHasToBeProposedAgain()
    {
        var tenant = fixture.NewTenant();
        var (first, second) = (await Propose(tenant, Data), await Propose(tenant, Data.Replace("no.touch", "not.touched", StringComparison.Ordinal)));

        var answers = await Task.WhenAll(Second(tenant).Post($"{Path}/{first}/accept", new { }), Second(tenant).Post($"{Path}/{second}/accept", new { }));

        answers.Select(a => a.Status).Order().ToList().ShouldBe([200, 409]);
        answers.Single(a => a.Status == 409).ShouldBeProblem(409, "policy_changed");
        var open = await tenant.Admin.Get(Path + "?state=open");
        var left = open["items"].EnumerateArray().Single().GetProperty("proposal_id").GetString();
        (await tenant.Admin.Post($"{Path}/{left}/decline", new { notes = "outdated" }))["state"].GetString().ShouldBe("declined");
        (await Second(tenant).Post($"{Path}/{left}/accept", new { })).ShouldBeProblem(409, "proposal_decided");
    }

    [Fact]
    public async Task TextCannotBeUsed_OrChangesNothing_IsNotProposed()
    {
        var tenant = fixture.NewTenant();

        var broken = await tenant.Admin.Post(Path, new { data = Data + "\nrequirements: [{id: a, when: now.hour = 3, deny: No}]", reason = "r" });
        var same = await tenant.Admin.Post(Path, new { data = (await tenant.Admin.Get("/api/v1/policy"))["data"].GetString(), reason = "r" });

        broken.ShouldName("data");
        broken.Text.ShouldContain("line 6, column 30: requirements[0].when: Unexpected character =; use ==.");
        same.ShouldName("data");
        (await tenant.Admin.Get(Path))["items"].GetArrayLength().ShouldBe(0);
    }

    [Fact]
    public async Task SameTextTwice_IsOneProposal_WithBothTexts()
    {
        var tenant = fixture.NewTenant();

        var id = await Propose(tenant, Data);

        (await Propose(tenant, Data)).ShouldBe(id);
        var proposal = await Second(tenant).Get($"{Path}/{id}");
        (proposal["data"].GetString(), proposal["former"].GetString()!.Contains("allow:", StringComparison.Ordinal)).ShouldBe((Data, true));
        (await tenant.Operator.Get($"{Path}/{id}")).ShouldBeProblem(403, "forbidden");
        (await fixture.NewTenant().Admin.Get($"{Path}/{id}")).ShouldBeProblem(404, "not_found");
    }

    [Fact]
    public async Task Check_NamesPlacesAndWhatIsProbablyNotMeant()
    {
        var tenant = fixture.NewTenant();
        await tenant.Approver.Get("/api/v1/executions");

        var check = await tenant.Admin.Post("/api/v1/policy/check", new
        {
            data = Data + """

                requirements:
                  - {id: payments, when: environment == 'prod', approval: 2 of paymnts}
                  - {id: never, when: environment == 'prod', deny: Nothing changes}
                  - {id: night, when: environment == 'dev', approval: 1 of on-call(nights)}
                """,
        });
        var wrong = await tenant.Admin.Post("/api/v1/policy/check", new { data = Data + "\nrequirements: [{id: a, when: enviroment == 'prod', deny: No}]" });

        check["problems"].GetArrayLength().ShouldBe(0, check.Text);
        check["doubts"].EnumerateArray().Select(d => $"{d.GetProperty("line")} {d.GetProperty("message").GetString()}").ShouldBe([
            "7 Requirement payments requires approval by 2 of paymnts, but never (line 8) denies the same changes, so approval is never requested.",
            "7 Requirement payments: No user has the role or group paymnts.",
            "9 Requirement night: On-call schedule nights does not exist.",
        ]);
        wrong["problems"][0].GetProperty("message").GetString()!.ShouldContain("environment");
    }

    [Fact]
    public async Task PolicyIsKeptInAFile_TheFileStaysTheOnlyWay()
    {
        var file = System.IO.Path.GetTempFileName();
        await File.WriteAllTextAsync(file, Data);
        await using (var host = await TestHost.Start(new() { ["POLICY:DATA"] = file }))
        {
            var tenant = new Tenant(host, "acme");

            (await tenant.Admin.Post(Path, new { data = Data + "\n", reason = "r" })).ShouldBeProblem(409, "policy_in_file");

            var policy = await tenant.Admin.Get("/api/v1/policy");
            (policy["kept"].GetString(), policy["file"].GetString(), policy["data"].GetString()).ShouldBe(("file", file, Data));
        }

        File.Delete(file);
    }

    [Fact]
    public async Task AcceptedTextCannotBeReadByThisRelease_NothingRuns_UntilAnotherIsAccepted()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-touch", Touch);
        var id = await Propose(tenant, Data);
        // Simulate a policy that a server on another release accepted before this server first loaded it.
        await AcceptElsewhere(tenant, id, "version: 99");
        // Accepting another tenant's proposal makes the server reload policies immediately.
        var other = fixture.NewTenant();
        await Second(other).Post($"{Path}/{await Propose(other, Data)}/accept", new { });

        var refused = await tenant.TryStart("rb-touch", "INC-1", "dev-flex");
        refused.ShouldBeProblem(422, "policy_denied");
        refused["detail"].GetString()!.ShouldContain("line 1, column 10");
        (await tenant.Admin.Get("/api/v1/policy"))["problem"].GetString()!.ShouldContain("line 1, column 10");

        var mended = await Propose(tenant, Data.Replace("touch]", "shred]", StringComparison.Ordinal));
        (await Second(tenant).Post($"{Path}/{mended}/accept", new { })).Status.ShouldBe(200);
        await tenant.Start("rb-touch", "INC-1");
    }

    [Fact]
    public async Task AcceptedOnAnotherHost_TheNextQuestionShowsIt()
    {
        var tenant = fixture.NewTenant();
        await AcceptElsewhere(tenant, await Propose(tenant, Data), Data);

        (await tenant.Admin.Get("/api/v1/policy"))["kept"].GetString().ShouldBe("accepted");
    }

    private static Task AcceptElsewhere(Tenant tenant, string id, string data) => tenant.Host.Execute($"""
        UPDATE policy_proposals SET state = 'accepted', data = '{data.Replace("'", "''", StringComparison.Ordinal)}' WHERE proposal_id = '{id}';
        INSERT INTO policies (tenant_id, revision, proposal_id, digest)
        VALUES ('{tenant.Name}', 1, '{id}', '{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(data)))}')
        """);

    private static ApiClient Second(Tenant tenant) => tenant.As("adam", "admin");

    private static async Task<string> Propose(Tenant tenant, string data)
    {
        var proposed = await tenant.Admin.Post(Path, new { data, reason = "the auditors ask for it" });
        proposed.Status.ShouldBe(201, proposed.Text);
        return proposed["proposal_id"].GetString()!;
    }
}
