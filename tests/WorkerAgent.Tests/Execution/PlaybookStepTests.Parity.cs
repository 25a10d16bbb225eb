using System.Diagnostics;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

// A playbook has the same effect as under ansible-playbook, or the step is refused with the difference.
public sealed partial class PlaybookStepTests
{
    private const string WebPlay = "hosts: web, gather_facts: false";
    private const string Changes = "raw: touch /tmp/refused";

    /// <summary>Appends each task's text to a log on the host "other", which no play targets.</summary>
    private const string LogTask = "raw: 'echo \"{{ inventory_hostname }} {{ text }}\" >> {{ log }}', delegate_to: other";

    [SshHostsFact]
    public async Task Playbook_WithLocalhostPlayAndOwnInventory_HasTheSameEffectAsAnsiblePlaybook()
    {
        const string Play = $$$"""
            - {hosts: localhost, gather_facts: false, tasks: [{set_fact: {release: 7}}, { {{{LogTask}}}, vars: {text: prepared}}]}
            - hosts: front
              gather_facts: false
              vars_prompt: [{name: color, default: blue}]
              vars: {unused: !vault "$ANSIBLE_VAULT;1.1;AES256\n3061"}
              tasks:
                - { {{{LogTask}}}, vars: {text: "{{ keep_days }} {{ site }} {{ color }} {{ hostvars.localhost.release }} {{ groups.db }}"}}
                - { {{{LogTask}}}, vars: {text: once}, run_once: true}
            """;
        var folder = CreateFolder(
            ("ansible.cfg", "[defaults]\ninventory = inventory/hosts\nforks = 1\n[ssh_connection]\nssh_args = -F ssh.cfg\n"),
            ("ssh.cfg", "Host *\n  User nobody\n"),
            ("inventory/hosts", "other\n[web]\nweb-2\nweb-1\n[db]\ndb-1\n[front:children]\nweb\n[web:vars]\nsite=fra\n"),
            ("inventory/group_vars/front.yml", "{keep_days: 90, site: ams}"),
            ("inventory/host_vars/web-1.yml", "{keep_days: 5, ansible_host: 192.0.2.1, ansible_port: 9}"));

        var log = await CompareWithAnsiblePlaybookAsync(Play, folder, new Rollout(3, 1, 0));

        log.ShouldContain("web-2 90 ams blue 7 ['db-1']\nweb-1 5 ams");
    }

    [SshHostsFact]
    public async Task Playbook_WithSerialInWaves_HasTheSameEffectAsAnsiblePlaybook()
    {
        const string Play = $$$"""
            - {hosts: localhost, gather_facts: false, tasks: [{assert: {that: true}}]}
            - hosts: web
              gather_facts: false
              serial: 1
              tasks:
                - { {{{LogTask}}}, vars: {text: migrated}, when: "inventory_hostname == ansible_play_hosts_all[0]"}
                - { {{{LogTask}}}, vars: {text: "of {{ ansible_play_hosts }}"}, run_once: true}
            """;
        var folder = CreateFolder(("ansible.cfg", "[defaults]\ninventory = hosts\n"), ("hosts", "other\n[web]\nweb-1\nweb-2\n"));

        var log = await CompareWithAnsiblePlaybookAsync(Play, folder, new Rollout(2, 1, 0), isLogKnown: true);

        log.ShouldBe("web-1 migrated\nweb-1 of ['web-1', 'web-2']\nweb-2 of ['web-1', 'web-2']\n");
    }

    [SshHostsTheory]
    [InlineData($"[{{hosts: localhost, gather_facts: false, tasks: [{{fail: {{msg: unsigned}}}}]}}, {{{WebPlay}, tasks: [{Changes}]}}]",
        "after a failure on localhost: fail: unsigned")]
    [InlineData("[{hosts: localhost, gather_facts: false, tasks: [{raw: cat /var/lib/dpkg/status}]}]", "localhost is the step's sandbox")]
    [InlineData($"[{{{WebPlay}, tasks: [{Changes}, {{name: Migrate, raw: id, run_once: true}}]}}]", "'Migrate' has run_once")]
    [InlineData($"[{{{WebPlay}, tasks: [{Changes}]}}, {{hosts: localhost, tasks: [{{name: Report, raw: id}}]}}]", "'Report' in a play for localhost")]
    [InlineData($"[{{hosts: web-2, tasks: [{Changes}]}}, {{{WebPlay}, tasks: [{Changes}]}}]", "would start before the earlier play 'web-2'")]
    [InlineData($"[{{{WebPlay}, vars_prompt: [{{name: release}}], tasks: [{Changes}]}}]", "-e \"release={{inputs.release}}\"")]
    [InlineData($"[{{{WebPlay}, tasks: [{Changes}, {{name: Confirm, pause: {{prompt: Sure}}}}]}}]", "'Confirm' waits for an answer")]
    [InlineData($"[{{{WebPlay}, tasks: [{{{Changes}, tags: config}}]}}]", "no task has this tag. Available tags: config", "--skip-tags=confg")]
    [InlineData($"[{{{WebPlay}, tasks: [{Changes}]}}]", "production lists none of the hosts of this step", "--inventory=production")]
    [InlineData($"[{{{WebPlay}, roles: [example.git]}}]", "Not installed: role example.git, collection example.tools")]
    public async Task Playbook_CannotRunAsWritten_ChangesNothingAndNamesTheReason(string play, string expectedError, string option = "--diff")
    {
        var folder = CreateFolder(("production", "prod-1\n"), ("requirements.yml", "{roles: [src: example.git], collections: [example.tools]}"));

        var (result, _) = await RunPlaybookAsync(play, ["site.yml", option], folder: folder, configureStep: step => SetRollout(step, new(1, 1, 0)));

        result.Detail.ShouldNotBeNull().ShouldContain(expectedError);
        result.Outcome.ShouldBe(StepOutcome.NotRun);
    }

    private static StepExecution SetRollout(StepExecution step, Rollout rollout) => step with { Planned = step.Planned! with { Rollout = rollout } };

    /// <summary>
    /// Runs a playbook as a step and directly with local connections, checks that both write the same log, and returns it. If the caller
    /// asserts the whole log, the direct run only confirms that expectation, so it is left to the nightly run.
    /// </summary>
    private async Task<string> CompareWithAnsiblePlaybookAsync(string play, string folder, Rollout rollout, bool isLogKnown = false)
    {
        var (remoteLog, localLog) = ($"/tmp/{Path.GetFileName(folder)}.log", folder + ".log");
        var (result, _) = await RunPlaybookAsync(
            play, ["site.yml", "-e", "log=" + remoteLog],
            [HostStepFactory.CreatePlannedHost(hostFixture.Hosts["other"]), .. hostFixture.CreatePlannedWebHosts()],
            folder: folder, configureStep: step => SetRollout(step, rollout));
        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        var log = (await hostFixture.Hosts.RunCommandAsync("other", "cat " + remoteLog)).Output;
        if (isLogKnown && !NightlyRun.IsActive) return log;

        // Compare with the sandbox's Ansible. The PATH can have another version.
        var ansible = TestPrograms.RequireInUsr("ansible-playbook");
        var start = new ProcessStartInfo("/bin/sh", ["-c", "exec \"$0\" -c local site.yml -e \"log=$1\" </dev/null 2>&1", ansible, localLog])
        {
            WorkingDirectory = folder,
            UseShellExecute = false,
            RedirectStandardOutput = true,
            Environment = { ["LC_ALL"] = "C.UTF-8", ["ANSIBLE_HOME"] = folder + "-home" },
        };
        using var process = Process.Start(start)!;
        using var timeout = new CancellationTokenSource(WaitTimeout);
        var output = await process.StandardOutput.ReadToEndAsync(timeout.Token);
        await process.WaitForExitAsync(timeout.Token);
        process.ExitCode.ShouldBe(0, output);

        log.ShouldBe(await File.ReadAllTextAsync(localLog, timeout.Token));
        return log;
    }
}
