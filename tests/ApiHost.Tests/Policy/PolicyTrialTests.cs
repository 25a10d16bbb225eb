using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Policy;

/// <summary>Tests evaluating a policy file against past runs before it is activated.</summary>
[Collection(ApiCollection.Name)]
public sealed class PolicyTrialTests(ApiFixture fixture)
{
    private const string TrialsPath = "/api/v1/policy/trials";

    private const string PolicyYaml = """
        version: 1
        trusted_folders: [/bin]
        shell_builtins: [echo]
        allow: []
        rules: [{id: no.touch, effect: deny, reason: Nothing is touched., programs: [touch]}]
        """;

    [Fact]
    public async Task Trial_StricterPolicy_ReportsAffectedSessionsAndRules()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-touch", "  - {name: Touch, command: [/bin/touch, /tmp/x], confidence_score: 0.99}\n");
        await tenant.SaveRunbookAsync("rb-copy", "  - {name: Copy, command: [/bin/cp, a, b], confidence_score: 0.99}\n");
        await tenant.Approver.GetAsync("/api/v1/executions");
        var touchSessionId = await tenant.StartSessionAsync("rb-touch", "INC-1");
        await tenant.StartSessionAsync("rb-copy", "INC-2");
        await tenant.StartSessionAsync("rb-copy", "INC-3");

        var report = await tenant.Admin.PostAsync(TrialsPath, new
        {
            data = PolicyYaml + "\nrequirements: [{id: pairs, when: requester.kind == 'person' && ticket != 'INC-3', approval: 2 of approver}]",
        });

        report.Status.ShouldBe(200, report.Text);
        (report["runs"].GetInt32(), report["unknown"].GetInt32(), report["complete"].GetBoolean()).ShouldBe((3, 0, true));
        report["changes"].EnumerateArray().Select(c => c.GetRawText()).ShouldBe([
            $$"""{"effect":"denied","people":0,"rule":"no.touch","runs":1,"examples":[{"session_id":{{touchSessionId}},"ticket_id":"INC-1"}]}""",
            $$"""{"effect":"more_people","people":2,"rule":"requirement.pairs","runs":1,"examples":[{"session_id":{{touchSessionId + 1}},"ticket_id":"INC-2"}]}""",
        ]);
        (await tenant.Operator.PostAsync(TrialsPath, new { data = PolicyYaml })).ShouldBeProblem(403, "forbidden");
        (await fixture.CreateTenant().Admin.PostAsync(TrialsPath, new { data = PolicyYaml }))["runs"].GetInt32().ShouldBe(0);
    }

    [Fact]
    public async Task Trial_ConditionMatchesAllOrNoSessions_ReportsWarning()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-copy", "  - {name: Copy, command: [/bin/cp, a, b], confidence_score: 0.99}\n");
        await tenant.Approver.GetAsync("/api/v1/executions");
        for (var run = 0; run < 10; run++) await tenant.StartSessionAsync("rb-copy", $"INC-{run}");

        var report = await tenant.Admin.PostAsync(TrialsPath, new
        {
            data = PolicyYaml + """

                requirements:
                  - {id: everybody, when: requester.kind == 'person', approval: 1 of approver}
                  - {id: misspelt, when: environment == 'production', approval: 1 of approver}
                  - {id: some, when: ticket == 'INC-3', approval: 1 of approver}
                """,
        });

        report["doubtful"].EnumerateArray().Select(c => c.GetRawText()).ShouldBe(
            ["""{"requirement":"everybody","held":10,"runs":10}""", """{"requirement":"misspelt","held":0,"runs":10}"""], report.Text);
    }

    [Fact]
    public async Task Trial_InvalidPolicy_ReportsErrorLocation()
    {
        var response = await fixture.CreateTenant().Admin.PostAsync(TrialsPath, new { data = PolicyYaml + "\nrequirements: [{id: a, when: now.hour = 3, deny: No}]" });

        response.ShouldHaveFieldError("data");
        response.Text.ShouldContain("line 6, column 30: requirements[0].when: Unexpected character =; use ==.");
    }
}
