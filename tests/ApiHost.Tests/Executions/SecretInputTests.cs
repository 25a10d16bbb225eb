using Cavra.Actors.ApiHost.Tests.Approvals;
using Cavra.Actors.ApiHost.Tests.Support;
using static Cavra.Actors.ApiHost.Tests.Approvals.StandingScenario;
using static Cavra.Actors.ApiHost.Tests.Teams.TwoTeams;

namespace Cavra.Actors.ApiHost.Tests.Executions;

/// <summary>Gives a secret input to each thing that stores inputs.</summary>
[Collection(ApiCollection.Name)]
public sealed class SecretInputTests(ApiFixture fixture)
{
    private const string Value = "plantedwalrus";
    private const string SchedulePath = "/api/v1/schedules/nightly";
    private const string Step = """{hosts: pay-1, command: [touch, /srv/a, "/srv/{{inputs.unit}}"], irreversible: true}""";

    [Fact]
    public async Task Schedule_SecretInput_IsSealedForThatScheduleOnly()
    {
        await using var scenario = await CreateScenarioAsync();
        var owner = scenario.Teams.Member;
        var saved = await Expect(owner.PutAsync(SchedulePath, CreateSchedule(Value)));
        var stored = saved["inputs"].GetProperty("unit").ToString();
        var grant = await scenario.GrantAsync(new { schedule = "nightly", seconds = 3600 });

        await Expect(owner.PutAsync(SchedulePath, CreateSchedule(stored)));
        await Expect(owner.PutAsync(SchedulePath, CreateSchedule(Value)));
        var run = (await Expect(owner.PostAsync(SchedulePath + "/run", new { })))["session_id"];

        (await scenario.GetStateAsync(grant)).ShouldBe("active");
        (await owner.PutAsync("/api/v1/schedules/other", CreateSchedule(stored))).ShouldHaveFieldError("inputs.unit");
        var start = new { runbook_id = Runbook, environment_profile = "prod-standard", inputs = new { unit = stored } };
        (await owner.PostAsync("/api/v1/executions", start)).ShouldBeProblem(422, "inputs_invalid");
        await ShouldHideAsync(scenario, SchedulePath, "/api/v1/schedules", "/api/v1/grants/" + grant, $"/api/v1/executions/{run}");
    }

    [Fact]
    public async Task Schedule_SavedWhileTheInputWasPublic_IsShownSealed()
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture, Step);
        (await Expect(scenario.Teams.Member.PutAsync(SchedulePath, CreateSchedule(Value)))).Text.ShouldContain(Value);

        await MakeSecretAsync(scenario);

        await ShouldHideAsync(scenario, SchedulePath, "/api/v1/schedules");
    }

    [Fact]
    public async Task Webhook_SecretInput_IsSealedAndCannotComeFromTheAlert()
    {
        await using var scenario = await CreateScenarioAsync();
        (await SaveAsync("{{/labels/unit}}")).ShouldHaveFieldError("rules[0].inputs.unit");
        var saved = await Expect(SaveAsync(Value));
        var grant = await scenario.GrantAsync(new { hook = "alerts", seconds = 3600 });

        var alerts = new[] { new { status = "firing", labels = new { alertname = "Down" }, startsAt = "2026-01-31T12:00:00Z" } };
        var sender = fixture.Host.CreateClient(saved["secret"].ToString());
        var delivery = await Expect(sender.PostAsync(saved["hook"].GetProperty("path").ToString(), new { alerts }));

        var run = await scenario.AssignAsync(delivery["alerts"][0]);
        await scenario.ShouldRunAsync(run, grant);
        saved.Text.ShouldNotContain(Value);
        await ShouldHideAsync(scenario, "/api/v1/hooks", "/api/v1/hooks/alerts", "/api/v1/grants/" + grant, $"/api/v1/executions/{run}");

        Task<TestApiResponse> SaveAsync(string unit)
        {
            var rule = new { name = "down", ticket = "INC-1", runbook = Runbook, inputs = new { unit } };
            return scenario.Teams.Lead.PutAsync("/api/v1/hooks/alerts", new { kind = "alertmanager", rules = new[] { rule } });
        }
    }

    [Fact]
    public async Task StandingApproval_SecretInput_CoversOnlyThatValue()
    {
        await using var scenario = await CreateScenarioAsync();
        var inputs = new { unit = Value };
        var request = await scenario.OpenRequestAsync(new { group = "payments", runbook_id = Runbook, inputs, seconds = 3600 });
        var grant = (await Expect(scenario.Site.VoteAsync(request, null)))["approvals"][0].GetProperty("grant_id").ToString();

        await scenario.ShouldRunAsync(await scenario.StartAsync(Value), grant);
        await scenario.ShouldAskAsync(await scenario.StartAsync("other"), "inputs");

        (await scenario.GetStateAsync(grant)).ShouldBe("active");
        await ShouldHideAsync(scenario, "/api/v1/grants/" + grant, $"/api/v1/executions/{request}", $"/api/v1/executions/{request}/events");
    }

    private static object CreateSchedule(string unit) => new { runbook_id = Runbook, cron = "0 3 1 1 *", inputs = new { unit } };

    private static Task<TestApiResponse> MakeSecretAsync(StandingScenario scenario) =>
        Expect(SaveRunbookAsync(scenario.Teams.Lead, Runbook, Step, "inputs: [{name: unit, required: true, secret: true}]\n"));

    private static async Task ShouldHideAsync(StandingScenario scenario, params string[] paths)
    {
        foreach (var path in paths)
            (await Expect(scenario.Teams.Lead.GetAsync(path))).Text.ShouldNotContain(Value, customMessage: path);
    }

    private async Task<StandingScenario> CreateScenarioAsync()
    {
        var scenario = await StandingScenario.CreateAsync(fixture, Step);
        await MakeSecretAsync(scenario);
        return scenario;
    }
}
