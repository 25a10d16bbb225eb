using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.Teams;

namespace Cavra.Actors.ApiHost.Tests.Approvals;

/// <summary>Two prod hosts with a backup job and a repair, which one webhook starts.</summary>
internal sealed class UnattendedFleet(StandingScenario scenario) : IAsyncDisposable
{
    public const string Backup = "{hosts: team=payments, command: [touch, /srv/backup], irreversible: true, preview: none}";
    private const string Heal = """{hosts: "{{inputs.host}}", command: [systemctl, restart, app], irreversible: true}""";

    private TestApiResponse _hook = null!;
    private int _alertCount;

    public StandingScenario Scenario => scenario;

    public TwoTeams Teams => scenario.Teams;

    public TestApiClient Approver => scenario.Site.Approver;

    public static async Task<UnattendedFleet> CreateAsync(TestTenant tenant, string backup = Backup)
    {
        var fleet = new UnattendedFleet(await StandingScenario.CreateAsync(tenant));
        await TwoTeams.Expect(fleet.Teams.PutHostAsync("pay-2", "payments"));
        await TwoTeams.Expect(TwoTeams.SaveRunbookAsync(fleet.Teams.Lead, "rb-backup", backup));
        await TwoTeams.Expect(TwoTeams.SaveRunbookAsync(fleet.Teams.Lead, "rb-heal", Heal, "inputs: [{name: host, required: true}]\n"));
        fleet._hook = await fleet.SaveHookAsync();
        return fleet;
    }

    public ValueTask DisposeAsync() => scenario.DisposeAsync();

    public Task<TestApiResponse> SaveHookAsync(params string[] otherBackupRules)
    {
        var rules = otherBackupRules.Concat(["backup", "heal"]).Select(name => new
        {
            name,
            when = new[] { new { pointer = "/labels/alertname", equals = name } },
            ticket = "JOB-{{/labels/n}}",
            runbook = name == "heal" ? "rb-heal" : "rb-backup",
            inputs = name == "heal" ? new Dictionary<string, string> { ["host"] = "{{/labels/host}}" } : [],
        });
        return TwoTeams.Expect(Teams.Lead.PutAsync("/api/v1/hooks/jobs", new { kind = "alertmanager", rules, starts_per_minute = 60 }));
    }

    public Task<string> GrantAsync(string rule) => scenario.GrantAsync(CreateRequest(rule));

    public static object CreateRequest(string rule) =>
        new { hook = "jobs", rule, seconds = 3600, max_runs = 100, allowed_inputs = rule == "heal" ? new { host = "team=payments".Split() } : null };

    public async Task<JsonElement> DeliverAsync(string rule, string host = "")
    {
        var labels = new { alertname = rule, host, n = $"{++_alertCount}" };
        var alerts = new[] { new { status = "firing", labels, startsAt = "2026-01-31T12:00:00Z" } };
        var sender = Teams.Tenant.Host.CreateClient(_hook["secret"].ToString());
        return (await TwoTeams.Expect(sender.PostAsync(_hook["hook"].GetProperty("path").ToString(), new { alerts })))["alerts"][0];
    }

    public async Task<long> FireAsync(string rule, string host = "") => await scenario.AssignAsync(await DeliverAsync(rule, host));

    /// <summary>Starts a backup that is divided in two, and returns the run that asks.</summary>
    public async Task<long> FireDividedAsync()
    {
        await DeliverAsync("backup");
        var asking = (await scenario.Site.Worker.AcceptNextAssignmentAsync())["session_id"]!.GetValue<long>();
        await scenario.Site.Worker.AcceptNextAssignmentAsync();
        return asking;
    }

    /// <summary>Answers the next command, and returns its hosts and the state in which its run stops.</summary>
    public async Task<(string Hosts, string State)> AnswerAsync(string? failing = null, string? unreachable = null)
    {
        var worker = scenario.Site.Worker;
        var command = await worker.ReceiveFrameAsync("session.command");
        var hosts = command["hosts"]!.AsArray().Select(host => $"{host}").ToList();
        var result = (failing ?? unreachable) is null ? TestWorker.CreateResultFrame(command) : TestWorker.CreateResultFrame(command, "failed", 1);
        result["hosts"] = JsonSerializer.SerializeToNode(hosts.Select(object (host) => host switch
        {
            _ when host == failing => new { host, state = "failed", outcome = "failed", reason = "exit_code", exit_code = 1 },
            _ when host == unreachable => new { host, state = "failed", outcome = "not_run", reason = "unreachable" },
            _ => new { host, state = "succeeded", outcome = "succeeded" },
        }));
        await worker.SendStepStartedAsync(command);
        await worker.SendFramesAsync(result);
        var run = await Teams.Lead.WaitForStateAsync(command["session_id"]!.GetValue<long>(), "completed", "failed", "paused");
        return (string.Join(' ', hosts), run.GetProperty("state").ToString());
    }

    public async Task<TestApiResponse> ExtendAsync(long run, TestApiClient? voter = null)
    {
        await Teams.Lead.WaitForStateAsync(run, "waiting_for_approval");
        return await (voter ?? Approver).PostAsync($"/api/v1/executions/{run}/approve", new { step_number = 1, approved = true, extend_grant = true });
    }
}
