using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Dev.Demo;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.DailyWork;

/// <summary>
/// Tests routine operations runbooks on the hosts of <c>cavra demo hosts</c>. The same runbook file is used for dev, staging and prod.
/// </summary>
public sealed class DailyWorkTests
{
    private static readonly (string Runbook, JsonObject Inputs)[] Kinds =
    [
        ("rb-tls-check", []),
        ("rb-rolling-restart", []),
        ("rb-rolling-web", []),
        ("rb-config-rollout", new() { ["value"] = "/var/www" }),
        ("rb-deny-address", new() { ["address"] = "192.0.2.7" }),
        ("rb-leaver", new() { ["account"] = "robin" }),
        ("rb-host-backup", []),
        (Reboot, new() { ["restart"] = "now" }),
    ];

    private const string Reboot = "rb-rolling-reboot";

    [SshHostsFact]
    public async Task EightKinds_RunUnchangedInDevStagingAndProd_AlsoWhenAHostDoesNotComeBackAtFirst()
    {
        await using var installation = await RunningInstallation.Start();
        using var client = new SessionClient(installation);
        // Use the shipped runbooks, but poll faster for a rebooted host.
        foreach (var (runbook, _) in Kinds)
            await client.Put(runbook, (await File.ReadAllTextAsync(FileOf(runbook)))
                .Replace("max_attempts: 10, backoff: 30s", "max_attempts: 5, backoff: 1s", StringComparison.Ordinal));
        try
        {
            // `prod-critical` is the default profile for a prod runbook.
            foreach (var (environment, profile) in new[] { ("dev", "dev-flex"), ("staging", "staging-standard"), ("prod", "prod-critical") })
            {
                await StartHosts(installation, environment);
                foreach (var (runbook, inputs) in Kinds)
                {
                    var staysDown = (environment, runbook) == ("prod", Reboot);
                    if (staysDown) await File.WriteAllTextAsync(OnHost(installation, "web-3", "etc/stays-down"), "");
                    var session = await client.Start($"{runbook}-{environment}", runbook, profile, inputs, approveOnce: true);
                    var end = await Decide(client, session);
                    if (staysDown) end = await Repair(installation, client, session, end);
                    end["event"]!.GetValue<string>().ShouldBe("session.completed", $"{runbook} in {environment}: {end.ToJsonString()}");
                }
            }

            (await File.ReadAllTextAsync(OnHost(installation, "lb-1", "etc/lb/deny"))).Split("deny 192.0.2.7;").Length.ShouldBe(4);
        }
        finally
        {
            await DemoHostManager.RemoveAsync(installation.Data, CancellationToken.None);
        }
    }

    private static async Task StartHosts(RunningInstallation installation, string environment)
    {
        var machines = await DemoHostManager.StartAsync(installation.Data, CancellationToken.None);
        using var api = new ApiClient(new ApiConnectionSettings(new Uri(installation.Dev.Api), installation.Dev.Tokens["admin"]));
        await new DemoInventoryClient(api).RegisterHostsAsync(machines, environment, CancellationToken.None);
    }

    /// <summary>
    /// Asserts that the host that failed to reboot stays out of the load balancer, then restarts the host and retries the session.
    /// </summary>
    private static async Task<JsonNode> Repair(RunningInstallation installation, SessionClient client, long session, JsonNode pause)
    {
        pause["payload"]!["detail"]!.GetValue<string>().ShouldContain("Wait for the reboot (web-3)");
        Balancer(installation).ShouldBe(["ready", "ready", "drained"]);
        await StartHosts(installation, "prod");
        await client.Directive(session, "retry");
        var end = await Decide(client, session, pause["event_id"]!.GetValue<long>());
        Balancer(installation).ShouldBe(["ready", "ready", "ready"]);
        return end;
    }

    /// <summary>
    /// Approves every request of a session. Returns its final event, or its first pause after event <paramref name="since"/>.
    /// </summary>
    private static async Task<JsonNode> Decide(SessionClient client, long session, long since = 0)
    {
        var decided = new HashSet<string>();
        while (true)
        {
            var events = await client.Follow(session, e => e["event_id"]!.GetValue<long>() > since
                && (IsUndecided(e, decided) || e["payload"]?["to"]?.ToString() == "paused"));
            if (events[^1]["event"]!.GetValue<string>() != "approval.requested") return events[^1];
            var asked = events[^1]["payload"]!;
            decided.Add(asked["approval_id"]!.ToString());
            var step = asked["step_numbers"]![0]!.GetValue<int>();
            await client.Approve(session, step);
            if (asked["quorum"]!.GetValue<string>().StartsWith('2')) await client.Approve(session, step, voter: "approver2");
        }
    }

    private static bool IsUndecided(JsonNode e, HashSet<string> decided) =>
        e["event"]!.GetValue<string>() == "approval.requested" && !decided.Contains(e["payload"]!["approval_id"]!.ToString());

    private static string FileOf(string runbook) => Path.Combine(WorkingCopy.Root, "runbooks", runbook + ".yaml");

    private static string OnHost(RunningInstallation installation, string host, string path) =>
        Path.Combine(installation.Data.DemoDirectory, host, path);

    private static IEnumerable<string> Balancer(RunningInstallation installation) =>
        Enumerable.Range(1, 3).Select(n => File.ReadAllText(OnHost(installation, "lb-1", $"etc/lb/backends/web-{n}")).Trim());
}
