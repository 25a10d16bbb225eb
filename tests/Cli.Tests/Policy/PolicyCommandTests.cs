using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Policy;

public sealed class PolicyCommandTests
{
    private const string PolicyYaml = "version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: []\nrules: []\n";

    [Fact]
    public async Task PolicyCheck_InvalidFile_PrintsLineAndColumn()
    {
        using var cli = new CliTestHarness();
        cli.WriteFile("data.yaml", PolicyYaml + "requirements: [{id: a, when: enviroment == 'prod', deny: No}]\n");

        (await cli.RunAsync("policy", "check", "data.yaml")).ShouldBe(1);

        cli.Error.ShouldMention("data.yaml:6:30: requirements[0].when ... enviroment ... environment?");
        cli.WriteFile("data.yaml", PolicyYaml);
        (await cli.RunAsync("policy", "check", "data.yaml")).ShouldBe(0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task PolicySuggest_MissingEntry_PrintsItAndProposesOnlyOnRequest(bool shouldPropose)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST /api/v1/policy/suggest",
                """{"runbook_id":"rb-x","addition":"allow:\n  - {programs: [zfs]}\n","data":"version: 1","problems":["No rollback."],"also_allows":["Any pool."]}""")
            .AddResponse("POST /api/v1/policy/proposals", """{"proposal_id":"pol-1"}""");
        using var cli = new CliTestHarness(api);
        string[] options = shouldPropose ? ["--propose"] : [];

        (await cli.RunAsync(["policy", "suggest", "rb-x", "--profile", "prod-standard", .. options])).ShouldBe(1);

        cli.Out.ShouldStartWith("allow:\n  - {programs: [zfs]}\n");
        cli.Out.Contains("pol-1 is waiting", StringComparison.Ordinal).ShouldBe(shouldPropose);
        cli.Error.ShouldContain("problem: No rollback.");
        cli.Error.ShouldContain("also allows: Any pool.");
    }

    [Theory]
    [InlineData("active", "the team preset is now active")]
    [InlineData("proposed", "pol-1 is waiting for another admin")]
    public async Task PolicyPreset_Chosen_PrintsOutcomeAndWorkerWarnings(string state, string expected)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(
            "POST /api/v1/policy/preset", $$"""{"state":"{{state}}","proposal":{"proposal_id":"pol-1"},"warnings":["Worker w does not accept it."]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("policy", "preset", "team")).ShouldBe(0);

        cli.Out.ShouldContain(expected);
        cli.Error.ShouldContain("warning: Worker w does not accept it.");
        (await cli.RunAsync("policy", "preset", "loose")).ShouldBe(2);
        (await cli.RunAsync("policy", "simulate")).ShouldBe(2);
    }

    [Fact]
    public async Task PolicyTest_UnexpectedVerdict_PrintsCaseAndReason()
    {
        using var cli = new CliTestHarness();
        cli.WriteFile("data.yaml", PolicyYaml + "requirements: [{id: agents, when: requester.kind == 'agent', deny: Agents change nothing}]\n");
        cli.WriteFile("cases.yaml", "version: 1\ncases:\n  - {command: [ls], requester: {kind: agent}, verdicts: [allow, deny, deny, deny]}\n"
            + "  - {command: [touch, x], requester: {kind: agent}, verdicts: [allow, deny, deny, deny]}\n");

        (await cli.RunAsync("policy", "test", "cases.yaml", "--data", "data.yaml")).ShouldBe(1);

        cli.Out.ShouldMention("cases.yaml:4: dev-flex: touch x ... expected allow, got deny ... requirement agents ... line 6");
        cli.Out.ShouldEndWith("1 passed, 1 failed\n");
    }
}
