using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Workers;

/// <summary>Runs playbooks with a real server, worker, Ansible and SSH hosts.</summary>
[Collection(UsualCollection.Name)]
public sealed class PlaybookRunTests(UsualInstallation usual) : IDisposable
{
    private const string Sshd = "TrustedUserCAKeys /etc/ssh/cavra_ca.pub\nAuthorizedPrincipalsFile /etc/ssh/cavra_principals/%u";
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-playbook-").FullName;

    [SshHostsFact]
    public async Task Retry_AfterAnsibleAbortedAHost_RunsItAgain_AndLeavesTheFinishedHostAlone()
    {
        const string Play = """
            - hosts: all
              gather_facts: false
              serial: [1, 2]
              any_errors_fatal: true
              tasks:
                - raw: echo started >>/tmp/tasks; test ! -e /tmp/broken
                - raw: echo finished >>/tmp/tasks
            """;
        await using var hosts = await StartHostsAsync("retry-1", "retry-2", "retry-3");
        await using var finished = await TrustingHost.Add(usual.Processes, hosts["retry-1"]);
        await using var broken = await TrustingHost.Add(usual.Processes, hosts["retry-2"]);
        await using var aborted = await TrustingHost.Add(usual.Processes, hosts["retry-3"]);
        var fault = Path.Combine(hosts["retry-2"].Root, "tmp/broken");
        await File.WriteAllTextAsync(fault, "");

        var run = await StartAsync("rb-playbook-retry", Play, "hosts: 'retry-*', rollout: {at_once: 3}, on_failure: pause");
        await usual.Client.FollowToPause(run);

        var paused = await GetHostsAsync(run);
        paused.Select(host => (string?)host["state"]).ShouldBe(["succeeded", "failed", "failed"]);
        paused[2]["detail"]!.ToString().ShouldStartWith("Ansible aborted the playbook on this host after a failure on retry-2");

        File.Delete(fault);
        await usual.Client.Directive(run, "retry");
        await ApproveAsync(run, request: 2);
        await ShouldCompleteAsync(run);

        var retried = await GetHostsAsync(run);
        retried.Select(host => (string?)host["state"]).ShouldBe(["succeeded", "succeeded", "succeeded"]);
        retried[0].ToJsonString().ShouldBe(paused[0].ToJsonString());
        retried[2]["detail"]!.ToString().ShouldBe("ok=2 changed=2");
        hosts.All.Select(host => ReadFile(host, "tmp/tasks"))
            .ShouldBe(["started\nfinished\n", "started\nstarted\nfinished\n", "started\nstarted\nfinished\n"]);
    }

    [SshHostsFact]
    public async Task Playbook_BehindAJumpHostWithCertificateLogin_ReachesEachHostThroughIt()
    {
        const string Play = "[{hosts: all, gather_facts: false, tasks: [{raw: 'echo $SSH_CLIENT >/tmp/client'}]}]";
        await using var hosts = await StartHostsAsync("gateway", "behind-1", "behind-2");
        await using var gateway = await TrustingHost.Add(usual.Processes, hosts["gateway"]);
        await using var first = await TrustingHost.Add(usual.Processes, hosts["behind-1"], jumpHost: "gateway");
        await using var second = await TrustingHost.Add(usual.Processes, hosts["behind-2"], jumpHost: "gateway");

        await ShouldCompleteAsync(await StartAsync("rb-playbook-jump", Play, "hosts: 'behind-*'"));

        foreach (var host in hosts.All.Skip(1))
            ReadFile(host, "tmp/client").ShouldStartWith(hosts["gateway"].Address + " ");
        foreach (var host in hosts.All)
            ReadFile(host, "var/log/auth.log").ShouldContain("ticket=rb-playbook-jump (serial ", customMessage: host.Name);
        ReadFile(hosts["gateway"], "var/log/auth.log").ShouldNotContain("Starting session");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static Task<SshHosts> StartHostsAsync(params string[] names) =>
        SshHosts.Start([.. names.Select(name => new SshHostSetup(name) { Sshd = Sshd + "\nLogLevel VERBOSE" })]);

    private static string ReadFile(SshHost host, string path) => File.ReadAllText(Path.Combine(host.Root, path));

    /// <summary>Stores a runbook with one playbook step, starts it with the runbook ID as the ticket ID, and approves the step.</summary>
    private async Task<long> StartAsync(string id, string play, string fields)
    {
        await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory(Path.Combine(_folder, "playbooks")).FullName, "site.yml"), play);
        await File.WriteAllTextAsync(Path.Combine(_folder, "runbook.yaml"), $$"""
            runbook_id: {{id}}
            title: Playbook
            environments: [dev]
            steps:
              - {name: Play, connector: ansible, folder: playbooks, command: [site.yml], {{fields}}}
            """);
        await TypedClient.Type(usual.Processes, _folder, "runbook", "apply", "runbook.yaml", "--as", "admin");
        var run = await usual.Client.Start(id, id, "dev-flex");
        await ApproveAsync(run, request: 1);
        return run;
    }

    /// <summary>Waits for the session's nth approval request (counted from 1) and approves it.</summary>
    private async Task ApproveAsync(long run, int request)
    {
        await usual.Client.Follow(run, e => (string?)e["event"] == "approval.requested" && --request == 0);
        await usual.Client.Approve(run, 1);
    }

    private async Task ShouldCompleteAsync(long run)
    {
        var events = await usual.Client.FollowToEnd(run);
        ((string?)events[^1]["event"]).ShouldBe("session.completed", string.Join('\n', events.TakeLast(6).Select(e => e.ToJsonString())));
    }

    private async Task<List<JsonNode>> GetHostsAsync(long run) =>
        [.. (await usual.Client.Get(run))["steps"]![0]!["hosts"]!.AsArray().Select(host => host!)];
}
