using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Dev.Demo;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.DailyWork;

/// <summary>
/// Tests routine operations runbooks on the hosts of <c>cavra demo hosts</c>. The same runbook file is used for dev, staging and prod.
/// </summary>
public sealed class RoutineRunbookTests
{
    private static readonly (string Runbook, JsonObject Inputs)[] RunbookInputs =
    [
        ("rb-tls-check", []),
        ("rb-rolling-restart", []),
        ("rb-rolling-web", []),
        ("rb-config-rollout", new() { ["value"] = "/var/www" }),
        (DenyRunbook, new() { ["address"] = "192.0.2.7" }),
        ("rb-leaver", new() { ["account"] = "robin" }),
        ("rb-host-backup", []),
        (RebootRunbook, new() { ["restart"] = "now" }),
    ];

    // `prod-critical` is the default profile for a prod runbook.
    private static readonly (string, string)[] Profiles = [("dev", "dev-flex"), ("staging", "staging-standard"), ("prod", "prod-critical")];

    private const string DenyRunbook = "rb-deny-address";
    private const string RebootRunbook = "rb-rolling-reboot";

    [SshHostsFact]
    public async Task RoutineRunbooks_DevStagingAndProd_CompleteUnchanged()
    {
        await using var installation = await RunningInstallation.StartAsync(
            environment: new Dictionary<string, string> { ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath });
        using var client = new RetryingSessionClient(installation);
        // Use the shipped runbooks, but poll faster for a rebooted host.
        foreach (var (runbook, _) in RunbookInputs)
            await client.PutRunbookAsync(runbook, (await File.ReadAllTextAsync(GetRunbookPath(runbook)))
                .Replace("max_attempts: 10, backoff: 30s", "max_attempts: 5, backoff: 1s", StringComparison.Ordinal));
        try
        {
            foreach (var (environment, profile) in Profiles)
            {
                await StartAndRegisterHostsAsync(installation, environment);
                foreach (var (runbook, inputs) in RunbookInputs)
                {
                    // Only the nightly run tries every runbook in every environment.
                    if (environment != "prod" && runbook != DenyRunbook && !NightlyRun.IsActive) continue;
                    var staysDown = (environment, runbook) == ("prod", RebootRunbook);
                    if (staysDown) await File.WriteAllTextAsync(GetPathOnHost(installation, "web-3", "etc/stays-down"), "");
                    var session = await client.StartSessionAsync($"{runbook}-{environment}", runbook, profile, inputs, approveOnce: true);
                    var end = await ApproveUntilEndOrPauseAsync(client, session);
                    if (staysDown) end = await RestartHostAndRetryAsync(installation, client, session, end);
                    end["event"]!.GetValue<string>().ShouldBe("session.completed", $"{runbook} in {environment}: {end.ToJsonString()}");
                }
            }

            (await File.ReadAllTextAsync(GetPathOnHost(installation, "lb-1", "etc/lb/deny"))).Split("deny 192.0.2.7;").Length.ShouldBe(4);
        }
        finally
        {
            await DemoHostManager.RemoveAsync(installation.Data, CancellationToken.None);
        }
    }

    private static async Task StartAndRegisterHostsAsync(RunningInstallation installation, string environment)
    {
        var machines = await DemoHostManager.StartAsync(installation.Data, CancellationToken.None);
        using var api = new ApiClient(new ApiConnectionSettings(new Uri(installation.Dev.Api), installation.Dev.Tokens["admin"]));
        await new DemoInventoryClient(api.Client).RegisterHostsAsync(machines, environment, CancellationToken.None);
        // OpenSSH's default key exchange takes most of a login's CPU time, so only dev uses it.
        if (environment == "dev") return;
        foreach (var machine in machines)
        {
            await SystemTestCliRunner.RunSuccessfulCommandAsync(
                installation, installation.Data.Root, "host", "edit", machine.Name, "--key-exchange", "curve25519-sha256");
        }
    }

    /// <summary>
    /// Asserts that the host that failed to reboot stays out of the load balancer, then restarts the host and retries the session.
    /// </summary>
    private static async Task<JsonNode> RestartHostAndRetryAsync(
        RunningInstallation installation, RetryingSessionClient client, long session, JsonNode pause)
    {
        pause["payload"]!["detail"]!.GetValue<string>().ShouldContain("Wait for the reboot (web-3)");
        ReadLoadBalancerStates(installation).ShouldBe(["ready", "ready", "drained"]);
        await StartAndRegisterHostsAsync(installation, "prod");
        await client.SendDirectiveAsync(session, "retry");
        var end = await ApproveUntilEndOrPauseAsync(client, session, pause["event_id"]!.GetValue<long>());
        ReadLoadBalancerStates(installation).ShouldBe(["ready", "ready", "ready"]);
        return end;
    }

    /// <summary>
    /// Approves every request of a session. Returns its final event, or its first pause after event <paramref name="afterEventId"/>.
    /// </summary>
    private static async Task<JsonNode> ApproveUntilEndOrPauseAsync(RetryingSessionClient client, long session, long afterEventId = 0)
    {
        var decided = new HashSet<string>();
        while (true)
        {
            var events = await client.ReadEventsUntilAsync(session, e => e["event_id"]!.GetValue<long>() > afterEventId
                && (IsUndecided(e, decided) || e["payload"]?["to"]?.ToString() == "paused"));
            if (events[^1]["event"]!.GetValue<string>() != "approval.requested") return events[^1];
            var request = events[^1]["payload"]!;
            decided.Add(request["approval_id"]!.ToString());
            var step = request["step_numbers"]![0]!.GetValue<int>();
            await client.ApproveStepAsync(session, step);
            if (request["quorum"]!.GetValue<string>().StartsWith('2')) await client.ApproveStepAsync(session, step, voter: "approver2");
        }
    }

    private static bool IsUndecided(JsonNode e, HashSet<string> decided) =>
        e["event"]!.GetValue<string>() == "approval.requested" && !decided.Contains(e["payload"]!["approval_id"]!.ToString());

    private static string GetRunbookPath(string runbook) => Path.Combine(WorkingCopy.Root, "runbooks", runbook + ".yaml");

    private static string GetPathOnHost(RunningInstallation installation, string host, string path) =>
        Path.Combine(installation.Data.DemoDirectory, host, path);

    private static IEnumerable<string> ReadLoadBalancerStates(RunningInstallation installation) =>
        Enumerable.Range(1, 3).Select(n => File.ReadAllText(GetPathOnHost(installation, "lb-1", $"etc/lb/backends/web-{n}")).Trim());
}
