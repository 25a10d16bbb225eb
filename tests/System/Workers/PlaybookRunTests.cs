using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Workers;

/// <summary>Runs playbooks with a real server, worker, Ansible and SSH hosts.</summary>
[Collection(DefaultInstallationCollection.Name)]
public sealed class PlaybookRunTests(DefaultInstallationFixture fixture) : IDisposable
{
    private const string SshdConfig = "TrustedUserCAKeys /etc/ssh/cavra_ca.pub\nAuthorizedPrincipalsFile /etc/ssh/cavra_principals/%u";
    private const string WipeOption = "-e, 'wipe={{inputs.wipe}}'";
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-playbook-").FullName;

    [SshHostsFact]
    public async Task Retry_AfterAnsibleAbortedHost_RerunsOnlyUnfinishedHosts()
    {
        const string Playbook = """
            - hosts: all
              gather_facts: false
              serial: [1, 2]
              any_errors_fatal: true
              tasks:
                - raw: echo started >>/tmp/tasks; test ! -e /tmp/broken
                - raw: echo finished >>/tmp/tasks
            """;
        await using var hosts = await StartHostsAsync("retry-1", "retry-2", "retry-3");
        await using var finished = await CaTrustingHost.AddToInventoryAsync(fixture.Processes, hosts["retry-1"]);
        await using var broken = await CaTrustingHost.AddToInventoryAsync(fixture.Processes, hosts["retry-2"]);
        await using var aborted = await CaTrustingHost.AddToInventoryAsync(fixture.Processes, hosts["retry-3"]);
        var faultFile = Path.Combine(hosts["retry-2"].Root, "tmp/broken");
        await File.WriteAllTextAsync(faultFile, "");

        var sessionId = await StartPlaybookSessionAsync("rb-playbook-retry", Playbook, "hosts: 'retry-*', rollout: {at_once: 3}, on_failure: pause");
        await fixture.Client.WaitForPauseAsync(sessionId);

        var paused = await GetStepHostsAsync(sessionId);
        paused.Select(host => (string?)host["state"]).ShouldBe(["succeeded", "failed", "failed"]);
        paused[2]["detail"]!.ToString().ShouldMention("aborted ... retry-2");

        File.Delete(faultFile);
        await fixture.Client.SendDirectiveAsync(sessionId, "retry");
        await ApproveRequestAsync(sessionId, requestNumber: 2);
        await ShouldCompleteAsync(sessionId);

        var retried = await GetStepHostsAsync(sessionId);
        retried.Select(host => (string?)host["state"]).ShouldBe(["succeeded", "succeeded", "succeeded"]);
        retried[0].ToJsonString().ShouldBe(paused[0].ToJsonString());
        retried[2]["detail"]!.ToString().ShouldBe("ok=2 changed=2");
        hosts.All.Select(host => ReadFile(host, "tmp/tasks"))
            .ShouldBe(["started\nfinished\n", "started\nstarted\nfinished\n", "started\nstarted\nfinished\n"]);
    }

    [SshHostsFact]
    public async Task Playbook_JumpHostWithCertificateLogin_ConnectsThroughJumpHost()
    {
        const string Playbook = "[{hosts: all, gather_facts: false, tasks: [{raw: 'echo $SSH_CLIENT >/tmp/client'}]}]";
        await using var hosts = await StartHostsAsync("gateway", "behind-1", "behind-2");
        await using var gateway = await CaTrustingHost.AddToInventoryAsync(fixture.Processes, hosts["gateway"]);
        await using var first = await CaTrustingHost.AddToInventoryAsync(fixture.Processes, hosts["behind-1"], jumpHost: "gateway");
        await using var second = await CaTrustingHost.AddToInventoryAsync(fixture.Processes, hosts["behind-2"], jumpHost: "gateway");

        await ShouldCompleteAsync(await StartPlaybookSessionAsync("rb-playbook-jump", Playbook, "hosts: 'behind-*'"));

        foreach (var host in hosts.All.Skip(1))
            ReadFile(host, "tmp/client").ShouldStartWith(hosts["gateway"].Address + " ");
        foreach (var host in hosts.All)
            ReadFile(host, "var/log/auth.log").ShouldContain("ticket=rb-playbook-jump (serial ", customMessage: host.Name);
        ReadFile(hosts["gateway"], "var/log/auth.log").ShouldNotContain("Starting session");
    }

    [SshHostsFact]
    public async Task Playbook_FetchesInEachAttemptAndInItsRollback_ListsEveryFile()
    {
        const string Playbook = """
            - hosts: all
              gather_facts: false
              tasks:
                - {raw: touch /tmp/wiped, when: wipe}
                - raw: echo line >>/tmp/log
                - fetch: {src: /tmp/log, dest: log, flat: true}
                - {raw: "false", tags: change}
            """;
        await using var hosts = await StartHostsAsync("fetch-1");
        await using var host = await CaTrustingHost.AddToInventoryAsync(fixture.Processes, hosts["fetch-1"]);

        var sessionId = await StartPlaybookSessionAsync("rb-playbook-fetch", Playbook,
            $"hosts: fetch-1, on_failure: pause, rollback: {{command: [site.yml, --skip-tags, change, {WipeOption}]}}");
        await fixture.Client.WaitForPauseAsync(sessionId);
        await fixture.Client.SendDirectiveAsync(sessionId, "retry");
        await ApproveRequestAsync(sessionId, requestNumber: 2);
        var pauses = 0;
        await fixture.Client.ReadEventsUntilAsync(sessionId, e => (string?)e["event"] == "session.paused" && ++pauses == 2);
        await fixture.Client.SendDirectiveAsync(sessionId, "rollback");
        await fixture.Client.WaitForEndAsync(sessionId);

        var step = (await fixture.Client.GetSessionAsync(sessionId))["steps"]![0]!;
        step["kept_files"]!.AsArray().Concat(step["hosts"]![0]!["kept_files"]!.AsArray()).Select(file => $"{file!["name"]} {file["size"]}")
            .ShouldBe(["attempt-1/fetch-1/log 5", "rollback/fetch-1/log 15", "log 10"]);
        File.Exists(Path.Combine(hosts["fetch-1"].Root, "tmp/wiped")).ShouldBeFalse("the Boolean input is false");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static Task<SshHostFixture> StartHostsAsync(params string[] names) =>
        SshHostFixture.StartAsync([.. names.Select(name => new SshHostOptions(name) { ExtraSshdConfig = SshdConfig + "\nLogLevel VERBOSE" })]);

    private static string ReadFile(SshHost host, string path) => File.ReadAllText(Path.Combine(host.Root, path));

    /// <summary>Stores a runbook with one playbook step, starts it with the runbook ID as the ticket ID, and approves the step.</summary>
    private async Task<long> StartPlaybookSessionAsync(string runbookId, string playbook, string stepFields)
    {
        await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory(Path.Combine(_folder, "playbooks")).FullName, "site.yml"), playbook);
        await File.WriteAllTextAsync(Path.Combine(_folder, "runbook.yaml"), $$"""
            runbook_id: {{runbookId}}
            title: Playbook
            environments: [dev]
            inputs: [{name: wipe, type: boolean, default: false}]
            steps:
              - {name: Play, connector: ansible, folder: playbooks, command: [site.yml, {{WipeOption}}], {{stepFields}}}
            """);
        await SystemTestCliRunner.RunSuccessfulCommandAsync(fixture.Processes, _folder, "runbook", "apply", "runbook.yaml", "--as", "admin");
        var sessionId = await fixture.Client.StartSessionAsync(runbookId, runbookId, "dev-flex");
        await ApproveRequestAsync(sessionId, requestNumber: 1);
        return sessionId;
    }

    /// <summary>Waits for the session's nth approval request (counted from 1) and approves it.</summary>
    private async Task ApproveRequestAsync(long sessionId, int requestNumber)
    {
        await fixture.Client.ReadEventsUntilAsync(sessionId, e => (string?)e["event"] == "approval.requested" && --requestNumber == 0);
        await fixture.Client.ApproveStepAsync(sessionId, 1);
    }

    private async Task ShouldCompleteAsync(long sessionId)
    {
        var events = await fixture.Client.WaitForEndAsync(sessionId);
        ((string?)events[^1]["event"]).ShouldBe("session.completed", string.Join('\n', events.TakeLast(6).Select(e => e.ToJsonString())));
    }

    private async Task<List<JsonNode>> GetStepHostsAsync(long sessionId) =>
        [.. (await fixture.Client.GetSessionAsync(sessionId))["steps"]![0]!["hosts"]!.AsArray().Select(host => host!)];
}
