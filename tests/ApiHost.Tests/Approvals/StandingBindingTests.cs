using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Tests.Support;
using static Cavra.Actors.ApiHost.Tests.Approvals.StandingScenario;
using static Cavra.Actors.ApiHost.Tests.Teams.TwoTeams;

namespace Cavra.Actors.ApiHost.Tests.Approvals;

/// <summary>Changes each thing that a standing approval binds.</summary>
[Collection(ApiCollection.Name)]
public sealed class StandingBindingTests(ApiFixture fixture)
{
    private const string UsesOther = """{name: Restart, use: rb-pay-inner, with: {unit: "{{inputs.unit}}"}}""";

    [Theory]
    [InlineData("runbook", "runbook", "ended")]
    [InlineData("used runbook", "runbook", "ended")]
    [InlineData("address", "targets", "active")]
    [InlineData("port", "targets", "active")]
    [InlineData("login", "targets", "active")]
    [InlineData("host key", "targets", "active")]
    [InlineData("another host", "targets", "active")]
    [InlineData("requirement", "requirement.second", "active")]
    [InlineData("access", "access ... anna", "active")]
    [InlineData("setting", "policy", "suspended")]
    public async Task BoundFieldChanges_RunAsksAndSaysWhy(string field, string reason, string state)
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture);
        await scenario.SaveAsync(Restart, "rb-pay-inner");
        await scenario.SaveAsync(UsesOther);
        var grant = await scenario.GrantAsync();
        await scenario.ShouldRunAsync(await scenario.StartAsync(), grant);

        await ChangeAsync(scenario, field);

        await scenario.ShouldAskAsync(await scenario.StartAsync(), reason);
        await EditHostAsync(scenario);
        (await scenario.GetStateAsync(grant)).ShouldBe(state);
    }

    [Fact]
    public async Task FolderChanges_GrantEnds()
    {
        const string Source = $$"""
            runbook_id: {{Runbook}}
            title: Play
            environments: [prod]
            steps: [{name: Play, connector: ansible, folder: play, hosts: pay-1, command: [site.yml], irreversible: true}]
            """;
        await using var scenario = await StandingScenario.CreateAsync(fixture);
        await SaveAsync([1]);
        var grant = await scenario.GrantAsync(new { group = "payments", runbook_id = Runbook, seconds = 3600 });
        (await scenario.GetStateAsync(grant)).ShouldBe("active");

        await SaveAsync([2]);

        (await scenario.GetStateAsync(grant)).ShouldBe("ended");

        async Task SaveAsync(byte[] folder)
        {
            using var body = ArtifactTestSession.CreateBinaryContent(folder);
            await Expect(scenario.Teams.Lead.SendAsync(HttpMethod.Post, "/api/v1/input-files?name=folder.tar", body));
            var digest = Convert.ToHexStringLower(SHA256.HashData(folder));
            await Expect(scenario.Teams.Lead.PutAsync($"/api/v1/runbooks/{Runbook}?folder=play:{digest}", Source, "application/yaml"));
        }
    }

    [Theory]
    [InlineData("other.invalid", "cred-db")]
    [InlineData("db.invalid", "cred-other")]
    public async Task DatabaseAddressOrLoginChanges_RunAsks(string newAddress, string newLogin)
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture);
        foreach (var id in new[] { "cred-read", "cred-db", "cred-other" })
        {
            using var password = ArtifactTestSession.CreateBinaryContent("not a password"u8.ToArray());
            await Expect(scenario.Teams.Lead.SendAsync(HttpMethod.Put, $"/api/v1/credentials/{id}?scope=prod", password));
        }

        await SaveAsync("db.invalid", "cred-db");
        await scenario.SaveAsync("""{name: Reset, database: pay-db, sql: "UPDATE jobs SET tries = 0 WHERE id = 1", irreversible: true}""");
        var grant = await scenario.GrantAsync();
        (await scenario.Site.CompleteAsync(await scenario.StartAsync(), host: null)).GetProperty("grant").ToString().ShouldContain(grant);

        await SaveAsync(newAddress, newLogin);

        await scenario.ShouldAskAsync(await scenario.StartAsync(), "pay-db");

        Task SaveAsync(string address, string login) => Expect(scenario.Teams.Lead.PutAsync(
            "/api/v1/databases/pay-db",
            new { environment = "prod", url = $"postgresql://{address}/pay", read_credential = "cred-read", write_credential = login }));
    }

    [Fact]
    public async Task OtherInputsProfileOrStarter_Ask_AndUnrelatedEditsDoNot()
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture);
        var grant = await scenario.GrantAsync(ForGroup(limit: 2));

        await scenario.ShouldAskAsync(await scenario.StartAsync("cron"), "inputs");
        await scenario.ShouldAskAsync(await scenario.StartAsync(profile: "prod-critical"), "prod-critical");
        await scenario.ShouldAskAsync(await scenario.StartAsync(client: scenario.Teams.Tenant.CreateClient("anna", "operator", "payments")), "anna");
        await scenario.Site.ShouldAskAsync(await scenario.StartAsync(client: scenario.Teams.Outsider));
        await scenario.Teams.Tenant.AcceptPolicyAsync(StandingScenario.Policy + "credential_files: [/opt/keys/]");
        await scenario.ShouldRunAsync(await scenario.StartAsync(), grant);
        await scenario.ShouldRunAsync(await scenario.StartAsync("queue", scenario.Teams.Lead), grant);
        await scenario.ShouldAskAsync(await scenario.StartAsync(), "2 in 1h");
    }

    [Fact]
    public async Task Expired_RunAsks()
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture);
        var grant = await scenario.GrantAsync(ForGroup(seconds: 1));

        await Wait.UntilAsync(async () => await scenario.GetStateAsync(grant) == "expired");

        await scenario.ShouldAskAsync(await scenario.StartAsync(), "expired");
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task Schedule_RunsUnattended_ButNotByHandOrAfterAnEdit()
    {
        const string Path = "/api/v1/schedules/nightly";
        await using var scenario = await StandingScenario.CreateAsync(fixture);
        var owner = scenario.Teams.Member;
        (await SaveAsync("0 3 1 1 *")).GetProperty("next_command").ToString().ShouldContain("--schedule nightly");
        await Expect(owner.PostAsync(Path + "/pause", new { reason = "until it is approved" }));
        var soon = $"{DateTimeOffset.UtcNow.AddSeconds(5).Second} * * * * *";
        await SaveAsync(soon);
        var grant = await scenario.GrantAsync(new { schedule = "nightly", seconds = 3600 });

        await Expect(owner.PostAsync(Path + "/resume", new { }));

        await scenario.ShouldRunAsync((await scenario.Site.Worker.AcceptNextAssignmentAsync())["session_id"]!.GetValue<long>(), grant);
        await Expect(owner.PostAsync(Path + "/pause", new { reason = "one run is enough" }));
        await scenario.ShouldAskAsync(await scenario.AssignAsync((await Expect(owner.PostAsync(Path + "/run", new { }))).Json), "schedule:nightly");
        (await SaveAsync(soon)).GetProperty("grant_id").ToString().ShouldBe(grant);
        await SaveAsync("0 4 1 1 *");
        await SaveAsync(soon);
        (await scenario.GetStateAsync(grant)).ShouldBe("ended");

        async Task<JsonElement> SaveAsync(string cron) =>
            (await Expect(owner.PutAsync(Path, new { runbook_id = Runbook, cron, inputs = new { unit = "app" } })))["outlook"].GetProperty("grant_offer");
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task Schedule_FailsWithNothingToRollBack_RunsItsCleanup_AndRunsAgain()
    {
        const string Steps = """{hosts: team=payments, command: [systemctl, reload, "{{inputs.unit}}"], irreversible: true}"""
            + "\n  - {hosts: team=payments, command: [systemctl, start, app], always: true, irreversible: true}";
        await using var scenario = await StandingScenario.CreateAsync(fixture, Steps);
        var worker = scenario.Site.Worker;
        await SaveAsync("0 3 1 1 *");
        await Expect(scenario.Teams.Member.PostAsync("/api/v1/schedules/backup/pause", new { reason = "until it is approved" }));
        await SaveAsync($"{DateTimeOffset.UtcNow.AddSeconds(5).Second} * * * * *");
        var grant = await scenario.GrantAsync(new { schedule = "backup", seconds = 3600 });
        await Expect(scenario.Teams.Member.PostAsync("/api/v1/schedules/backup/resume", new { }));
        var run = (await worker.AcceptNextAssignmentAsync())["session_id"]!.GetValue<long>();
        var backup = await worker.ReceiveFrameAsync("session.command");
        var failure = TestWorker.CreateResultFrame(backup, "failed", 1);
        failure["hosts"] = JsonSerializer.SerializeToNode(new[] { new { host = "pay-1", state = "failed", outcome = "failed", reason = "exit_code" } });

        await worker.SendStepStartedAsync(backup);
        await worker.SendFramesAsync(failure);

        var cleanup = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(cleanup);
        await worker.SendStepResultAsync(cleanup);
        (await scenario.Site.Approver.WaitForStateAsync(run, "failed")).GetProperty("approvals").ToString().ShouldBe("[]");
        await Expect(scenario.Teams.Member.PostAsync("/api/v1/schedules/backup/pause", new { reason = "one run is enough" }));
        var after = await scenario.Site.Approver.GetAsync("/api/v1/grants/" + grant);
        after["state"].ToString().ShouldBe("active");
        after.Json.ToString().ShouldNotContain($"Run {run} failed");

        Task SaveAsync(string cron) =>
            Expect(scenario.Teams.Member.PutAsync("/api/v1/schedules/backup", new { runbook_id = Runbook, cron, inputs = new { unit = "app" } }));
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task Schedule_RunWaitedBeforeTheGrant_IsReplacedByTheNext()
    {
        const string Path = "/api/v1/schedules/early";
        await using var scenario = await StandingScenario.CreateAsync(fixture);
        var owner = scenario.Teams.Member;
        await SaveAsync(5);
        var early = await AcceptAsync();
        await scenario.Site.ShouldAskAsync(early);
        await Expect(owner.PostAsync(Path + "/pause", new { reason = "until it is approved" }));
        await SaveAsync(5);

        var grant = await scenario.GrantAsync(new { schedule = "early", seconds = 3600 });
        await Expect(owner.PostAsync(Path + "/resume", new { }));

        await scenario.ShouldRunAsync(await AcceptAsync(), grant);
        await Expect(owner.PostAsync(Path + "/pause", new { reason = "one run is enough" }));
        (await owner.WaitForStateAsync(early, "cancelled")).GetProperty("detail").ToString().ShouldContain(grant);

        async Task<long> AcceptAsync() => (await scenario.Site.Worker.AcceptNextAssignmentAsync())["session_id"]!.GetValue<long>();

        Task SaveAsync(int delay) => Expect(owner.PutAsync(
            Path, new { runbook_id = Runbook, cron = $"{DateTimeOffset.UtcNow.AddSeconds(delay).Second} * * * * *", inputs = new { unit = "app" } }));
    }

    [Fact]
    public async Task Webhook_NeedsAllowedValuesAndAnotherApprover_AndAsksAfterAnEdit()
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture);
        var saved = await SaveAsync("{{/labels/unit}}");
        saved["grant_offers"][0].GetProperty("next_command").ToString().ShouldContain("--allow unit=");
        (await scenario.RequestAsync(new { hook = "alerts", seconds = 3600 })).ShouldBeProblem(422, "grant_unbounded");
        var request = new { hook = "alerts", seconds = 3600, allowed_inputs = Units };
        (await scenario.Site.VoteAsync(await scenario.OpenRequestAsync(request), null, scenario.Teams.Lead)).Code.ShouldBe("self_approval");
        var grant = await scenario.GrantAsync(request);

        await scenario.ShouldRunAsync(await FireAsync("app"), grant);
        await scenario.ShouldAskAsync(await FireAsync("cron"), "inputs");
        await SaveAsync("app");
        await scenario.ShouldAskAsync(await FireAsync("queue"), "hook:alerts");

        Task<TestApiResponse> SaveAsync(string unit)
        {
            var rule = new { name = "down", ticket = "INC-{{/labels/unit}}", runbook = Runbook, inputs = new { unit } };
            return Expect(scenario.Teams.Lead.PutAsync("/api/v1/hooks/alerts", new { kind = "alertmanager", rules = new[] { rule } }));
        }

        async Task<long> FireAsync(string unit)
        {
            var alerts = new[] { new { status = "firing", labels = new { alertname = "Down", unit }, startsAt = "2026-01-31T12:00:00Z" } };
            var sender = fixture.Host.CreateClient(saved["secret"].ToString());
            var delivery = await Expect(sender.PostAsync(saved["hook"].GetProperty("path").ToString(), new { alerts }));
            return await scenario.AssignAsync(delivery["alerts"][0]);
        }
    }

    [Fact]
    public async Task ServiceAccount_RunsUnattended_UntilAnApproverHoldsItsToken()
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture);
        await Expect(scenario.Teams.Lead.PutAsync("/api/v1/accounts/ci", new { kind = "account", owner = "petra", roles = "operator".Split() }));
        var token = await Expect(scenario.Teams.Lead.PostAsync("/api/v1/accounts/ci/tokens", null));
        var account = fixture.Host.CreateClient(token["secret"].ToString());
        var request = new { account = "ci", runbook_id = Runbook, allowed_inputs = Units, seconds = 3600 };
        (await account.PostAsync("/api/v1/grants", request)).Code.ShouldBe("person_required");
        var grant = await scenario.GrantAsync(request);

        await scenario.ShouldRunAsync(await scenario.StartAsync(client: account), grant);
        await scenario.Site.ShouldAskAsync(await scenario.StartAsync());
        await Expect(scenario.Teams.Tenant.CreateClient("anna", "admin").PostAsync("/api/v1/accounts/ci/tokens", null));
        await scenario.ShouldAskAsync(await scenario.StartAsync(client: account), "anna ... token");
    }

    private static Task ChangeAsync(StandingScenario scenario, string field) => field switch
    {
        "runbook" => scenario.SaveAsync(Restart.Replace("restart", "reload", StringComparison.Ordinal)),
        "used runbook" => ChangeUsedRunbookAsync(scenario),
        "address" => EditHostAsync(scenario, address: "other.invalid"),
        "port" => EditHostAsync(scenario, port: 2222),
        "login" => Expect(scenario.Teams.PutHostAsync("pay-1", "payments", user: "app")),
        "host key" => Expect(scenario.Teams.PutHostAsync("pay-1", "payments", machine: "another")),
        "another host" => Expect(scenario.Teams.PutHostAsync("pay-2", "payments")),
        "requirement" => scenario.Teams.Tenant.AcceptPolicyAsync(StandingScenario.Policy + "requirements: [{id: second, when: environment == 'prod', approval: 1 of approver}]"),
        "access" => scenario.Teams.Tenant.AcceptPolicyAsync(StandingScenario.Policy + """
            access:
              - {id: pay, group: payments, targets: team=payments, runbooks: [rb-pay-*], can: [view, run_runbooks]}
              - {id: web, group: web, targets: team=payments, runbooks: [rb-pay-*], can: [view, approve]}
            """),
        _ => scenario.Teams.Tenant.AcceptPolicyAsync("preset: team\nsettings: {standing_approvals: never}"),
    };

    private static async Task ChangeUsedRunbookAsync(StandingScenario scenario)
    {
        await scenario.SaveAsync(Restart.Replace("restart", "reload", StringComparison.Ordinal), "rb-pay-inner");
        await scenario.SaveAsync(UsesOther);
    }

    private static Task<TestApiResponse> EditHostAsync(StandingScenario scenario, string address = "pay-1.invalid", int port = 22) =>
        Expect(scenario.Teams.Lead.PutAsync("/api/v1/hosts/pay-1", new
        {
            address,
            port,
            user = "deploy",
            environment = "prod",
            key_credential = "cred-ssh",
            labels = new { team = "payments" },
            host_keys = new[] { CreateHostKey("pay-1") },
        }));
}
