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

        cli.Error.ShouldContain("data.yaml:6:30: requirements[0].when: enviroment is not a known field. Did you mean environment?");
        cli.WriteFile("data.yaml", PolicyYaml);
        (await cli.RunAsync("policy", "check", "data.yaml")).ShouldBe(0);
    }

    [Fact]
    public async Task PolicyTest_UnexpectedVerdict_PrintsCaseAndReason()
    {
        using var cli = new CliTestHarness();
        cli.WriteFile("data.yaml", PolicyYaml + "requirements: [{id: agents, when: requester.kind == 'agent', deny: Agents change nothing}]\n");
        cli.WriteFile("cases.yaml", "version: 1\ncases:\n  - {command: [ls], requester: {kind: agent}, verdicts: [allow, deny, deny, deny]}\n"
            + "  - {command: [touch, x], requester: {kind: agent}, verdicts: [allow, deny, deny, deny]}\n");

        (await cli.RunAsync("policy", "test", "cases.yaml", "--data", "data.yaml")).ShouldBe(1);

        cli.Out.ShouldContain("cases.yaml:4: dev-flex: touch x: expected allow, got deny: Agents change nothing (requirement agents in data.yaml, line 6).");
        cli.Out.ShouldEndWith("1 passed, 1 failed\n");
    }
}
