using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.Teams;

namespace Cavra.Actors.ApiHost.Tests.Approvals;

/// <summary>A prod runbook that restarts a service, under a policy with standing approvals.</summary>
internal sealed class StandingScenario(GrantScenario site) : IAsyncDisposable
{
    public const string Setting = "settings: {standing_approvals: offer}\n";
    public const string Policy = "preset: team\n" + Setting;
    public const string Runbook = "rb-pay-restart";

    public const string Restart = """
        {hosts: team=payments, command: [systemctl, restart, "{{inputs.unit}}"], rollback: {command: [systemctl, start, "{{inputs.unit}}"]}}
        """;

    public const string Inputs = "inputs: [{name: unit, required: true, pattern: '[a-z]+'}]\n";

    public static readonly object Units = new { unit = "app queue".Split() };

    public GrantScenario Site => site;

    public TwoTeams Teams => site.Teams;

    public static Task<StandingScenario> CreateAsync(ApiFixture fixture, string steps = Restart, string policy = Policy) =>
        CreateAsync(fixture.CreateTenant(), steps, policy);

    public static async Task<StandingScenario> CreateAsync(TestTenant tenant, string steps = Restart, string policy = Policy)
    {
        var scenario = new StandingScenario(await GrantScenario.CreateAsync(tenant, policy));
        await scenario.Site.Approver.GetAsync("/api/v1/me");
        await scenario.SaveAsync(steps);
        return scenario;
    }

    public static object ForGroup(int limit = 3, int? seconds = 3600) =>
        new { group = "payments", runbook_id = Runbook, allowed_inputs = Units, seconds, max_runs = limit };

    public ValueTask DisposeAsync() => site.DisposeAsync();

    public Task SaveAsync(string steps, string id = Runbook) => TwoTeams.Expect(TwoTeams.SaveRunbookAsync(Teams.Lead, id, steps, Inputs));

    public Task<TestApiResponse> RequestAsync(object request) => Teams.Member.PostAsync("/api/v1/grants", request);

    public async Task<long> OpenRequestAsync(object request) => (await TwoTeams.Expect(RequestAsync(request)))["session_id"].GetInt64();

    public async Task<string> GrantAsync(object? request = null)
    {
        var approved = await TwoTeams.Expect(site.VoteAsync(await OpenRequestAsync(request ?? ForGroup()), null));
        approved["state"].ToString().ShouldBe("completed");
        return approved["approvals"][0].GetProperty("grant_id").ToString();
    }

    public async Task<long> StartAsync(string unit = "app", TestApiClient? client = null, string profile = "prod-standard")
    {
        var request = new { runbook_id = Runbook, environment_profile = profile, inputs = new { unit } };
        return await AssignAsync((await TwoTeams.Expect((client ?? Teams.Member).PostAsync("/api/v1/executions", request))).Json);
    }

    public async Task<long> AssignAsync(JsonElement started)
    {
        await site.Worker.AcceptNextAssignmentAsync();
        return started.GetProperty("session_id").GetInt64();
    }

    public async Task ShouldRunAsync(long run, string grant)
    {
        var view = await site.Approver.WaitForStateAsync(run, "executing", "waiting_for_approval");
        view.GetProperty("approvals").ToString().ShouldBe("[]");
        (await site.CompleteAsync(run)).GetProperty("grant").GetProperty("grant_id").ToString().ShouldBe(grant);
    }

    public async Task ShouldAskAsync(long run, string reason)
    {
        await site.ShouldAskAsync(run);
        var view = await site.Approver.GetAsync($"/api/v1/executions/{run}");
        view["approvals"][0].GetProperty("grant_problem").ToString().ShouldMention(reason);
    }

    public async Task<string> GetStateAsync(string grant) => (await site.Approver.GetAsync("/api/v1/grants/" + grant))["state"].ToString();
}
