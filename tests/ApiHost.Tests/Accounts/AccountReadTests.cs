using Cavra.Actors.ApiHost.Tests.Investigations;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.Teams;

namespace Cavra.Actors.ApiHost.Tests.Accounts;

[Collection(ApiCollection.Name)]
public sealed class AccountReadTests(ApiFixture fixture)
{
    private const string Commands = "/api/v1/commands";

    private static readonly object Read = new { command = "uptime" };

    [Fact]
    public async Task ExhaustedBudget_StopsChanges_ButNeitherReadsNorAnUndo()
    {
        await using var site = await TicketScenario.CreateAsync(fixture);
        var agent = await site.Tenant.CreateAccountClientAsync("triage", "agent", ("starts_per_day", 1), ("reads_per_day", 2));
        await TwoTeams.Expect(agent.PostAsync(Commands, Read));
        var run = await site.DecideAsync(await site.RequestChangeAsync("flag", client: agent));

        (await agent.PostAsync(Commands, new { command = "touch other", rollback = "rm other" })).Code.ShouldBe("account_budget_used");
        await TwoTeams.Expect(agent.PostAsync(Commands, Read));
        (await agent.PostAsync(Commands, Read)).Code.ShouldBe("account_budget_used");
        await TwoTeams.Expect(agent.PostAsync($"/api/v1/executions/{run}/undo", new { }));
    }

    [Fact]
    public async Task ReplacedAccount_KeepsTheLimitsThatTheRequestOmits()
    {
        var tenant = fixture.CreateTenant();
        await tenant.CreateAccountClientAsync("triage", "agent", ("read_only", true));

        var replaced = await tenant.Admin.PutAsync("/api/v1/accounts/triage", new { kind = "agent", starts_per_day = 5 });
        var lifted = await tenant.Admin.PutAsync("/api/v1/accounts/triage", new { kind = "agent", read_only = false });

        (replaced["reads_per_day"].GetInt32(), replaced["read_only"].GetBoolean()).ShouldBe((1000, true));
        lifted.Json.TryGetProperty("read_only", out _).ShouldBeFalse();
    }

    [Fact]
    public async Task ReadOnlyAccount_ReadsAndCancelsItsOwnRuns_AndDoesNothingElse()
    {
        var tenant = fixture.CreateTenant();
        var reader = await tenant.CreateAccountClientAsync("reader", "account", ("read_only", true));
        var runbook = await tenant.SaveRunbookAsync("rb-flag", "  - {name: Flag, command: [touch, flag], rollback: {command: [rm, flag]}}\n");
        var other = await tenant.StartSessionAsync(runbook);
        var reason = new { reason = "a test" };

        var own = await TicketScenario.StartAsync(reader, "commands", Read);
        await TwoTeams.Expect(reader.PostAsync($"/api/v1/executions/{own}/cancel", reason));

        (await reader.PostAsync(Commands, new { command = "touch flag" })).Code.ShouldBe("account_scope");
        (await reader.PostAsync(Commands, new { command = "uptime", rollback = "rm flag" })).Code.ShouldBe("account_scope");
        (await reader.StartSessionAsync(runbook, "INC-2")).Code.ShouldBe("account_scope");
        foreach (var action in new[] { "cancel", "pause", "rollback", "undo", "answer", "takeover" })
            (await reader.PostAsync($"/api/v1/executions/{other}/{action}", reason)).Code.ShouldBe("account_scope", action);
    }

    [Fact]
    public async Task ReadOnlyAccount_ClosesOnlyTheInvestigationsThatItOpened()
    {
        const string Investigations = "/api/v1/investigations";
        var tenant = fixture.CreateTenant();
        var reader = await tenant.CreateAccountClientAsync("reader", "account", ("read_only", true));
        var outcome = new { outcome = "nothing found" };
        var other = (await tenant.Operator.PostAsync(Investigations, new { ticket_id = "INC-1", environment_profile = "dev-flex" }))["investigation_id"];
        var own = (await reader.PostAsync(Investigations, new { ticket_id = "INC-2", environment_profile = "dev-flex" }))["investigation_id"];
        await TwoTeams.Expect(reader.PostAsync(Investigations, new { ticket_id = "INC-1" }));

        (await reader.PostAsync($"{Investigations}/{other}/close", outcome)).Code.ShouldBe("account_scope");
        await TwoTeams.Expect(reader.PostAsync($"{Investigations}/{own}/close", outcome));
        await TwoTeams.Expect(tenant.Operator.PostAsync($"{Investigations}/{other}/close", outcome));
    }
}
