using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Policy;

/// <summary>Tests evaluating a policy file against past runs before it is activated.</summary>
[Collection(ApiCollection.Name)]
public sealed class PolicyTrialTests(ApiFixture fixture)
{
    private const string Path = "/api/v1/policy/trials";

    private const string Data = """
        version: 1
        trusted_folders: [/bin]
        shell_builtins: [echo]
        allow: []
        rules: [{id: no.touch, effect: deny, reason: Nothing is touched., programs: [touch]}]
        """;

    [Fact]
    public async Task FileDeniesAndAsksForMore_TheReportNamesRunsAndRules_AndNothingChanges()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-touch", "  - {name: Touch, command: [/bin/touch, /tmp/x], confidence_score: 0.99}\n");
        await tenant.Runbook("rb-copy", "  - {name: Copy, command: [/bin/cp, a, b], confidence_score: 0.99}\n");
        await tenant.Approver.Get("/api/v1/executions");
        var touched = await tenant.Start("rb-touch", "INC-1");
        await tenant.Start("rb-copy", "INC-2");
        await tenant.Start("rb-copy", "INC-3");

        var report = await tenant.Admin.Post(Path, new
        {
            data = Data + "\nrequirements: [{id: pairs, when: requester.kind == 'person' && ticket != 'INC-3', approval: 2 of approver}]",
        });

        report.Status.ShouldBe(200, report.Text);
        (report["runs"].GetInt32(), report["unknown"].GetInt32(), report["complete"].GetBoolean()).ShouldBe((3, 0, true));
        report["changes"].EnumerateArray().Select(c => c.GetRawText()).ShouldBe([
            $$"""{"effect":"denied","people":0,"rule":"no.touch","runs":1,"examples":[{"session_id":{{touched}},"ticket_id":"INC-1"}]}""",
            $$"""{"effect":"more_people","people":2,"rule":"requirement.pairs","runs":1,"examples":[{"session_id":{{touched + 1}},"ticket_id":"INC-2"}]}""",
        ]);
        (await tenant.Operator.Post(Path, new { data = Data })).ShouldBeProblem(403, "forbidden");
        (await fixture.NewTenant().Admin.Post(Path, new { data = Data }))["runs"].GetInt32().ShouldBe(0);
    }

    [Fact]
    public async Task ConditionHeldForAllRunsOrForNone_IsNamed_WithEnoughRuns()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-copy", "  - {name: Copy, command: [/bin/cp, a, b], confidence_score: 0.99}\n");
        await tenant.Approver.Get("/api/v1/executions");
        for (var run = 0; run < 10; run++) await tenant.Start("rb-copy", $"INC-{run}");

        var report = await tenant.Admin.Post(Path, new
        {
            data = Data + """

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
    public async Task FileCannotBeUsed_TheAnswerNamesThePlace()
    {
        var answer = await fixture.NewTenant().Admin.Post(Path, new { data = Data + "\nrequirements: [{id: a, when: now.hour = 3, deny: No}]" });

        answer.ShouldName("data");
        answer.Text.ShouldContain("line 6, column 30: requirements[0].when: Unexpected character =; use ==.");
    }
}
