using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Runs unmodified playbooks with real Ansible on real SSH hosts.</summary>
[Trait("Tier", "Slow")]
public sealed partial class PlaybookStepTests(SandboxFixture sandbox, PlaybookStepTests.PlaybookHostsFixture hostFixture)
    : IClassFixture<SandboxFixture>, IClassFixture<PlaybookStepTests.PlaybookHostsFixture>
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(4);

    [SshHostsFact]
    public async Task Playbook_Succeeds_ReportsEachTaskPerHost()
    {
        const string Play = """
            - hosts: web
              become: true
              tasks:
                - name: A line for people
                  copy: {content: "from {{ inventory_hostname }} in {{ site }}\n", dest: "/etc/motd.d-{{ release }}"}
                - name: Only where it is not there
                  command: {cmd: "true", creates: /etc}
                - name: Who did that
                  command: id -un
                  register: who
                  changed_when: false
                - debug: {var: who.stdout}
            """;

        var (first, observer) = await RunPlaybookAsync(Play, ["site.yml", "-e", "release={{ 7*7 }}"]);

        first.Outcome.ShouldBe(StepOutcome.Succeeded, first.Detail + first.StderrTail + observer.GetText("stdout"));
        var output = observer.Chunks.Where(c => c is { Type: "stdout", Host: "web-1" }).Aggregate("", (text, chunk) => text + chunk.Data);
        output.ShouldContain("changed     A line for people\n");
        output.ShouldContain("root");
        output.ShouldContain("ok=5 changed=1");
        observer.Chunks.SelectMany(c => c.Hosts.IsDefault ? [] : c.Hosts).Where(h => h.State == StepState.Succeeded).Select(h => h.Host)
            .ShouldBe(["web-1", "web-2"], ignoreOrder: true);
        (await hostFixture.Hosts.RunCommandAsync("web-2", "cat '/etc/motd.d-{{ 7*7 }}'")).Output.ShouldBe("from web-2 in fra\n");
        if (!NightlyRun.IsActive) return;

        var (second, _) = await RunPlaybookAsync(Play, ["site.yml", "-e", "release={{ 7*7 }}"]);
        second.Outcome.ShouldBe(StepOutcome.Succeeded);
    }

    /// <summary>
    /// A value that an earlier step captured on a host becomes a variable of that host. It overrides a playbook variable of the same name.
    /// </summary>
    [SshHostsFact]
    public async Task Playbook_PerHostValue_BecomesHostVariable()
    {
        const string Play = """
            - hosts: all
              gather_facts: false
              vars: {found: of the playbook}
              tasks:
                - debug: {msg: "{{ found }} is {{ found is string }}, next to {{ hostvars['web-2'].found }}"}
            """;
        var command = new StepCommand { Argv = ["site.yml", "-e", "found={{steps.look.found}}"] };

        var (result, observer) = await RunPlaybookAsync(Play, ["site.yml", "-e", "found=steps.look.found"], configureStep: step => step with
        {
            Planned = step.Planned! with
            {
                Template = new StepTemplate { Command = command, Needs = ["steps.look.found"] },
                HostValues = [new("web-1", [new("steps.look.found", "True")]), new("web-2", [new("steps.look.found", "{{ 7*7 }}")])],
            },
        });

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail + result.StderrTail);
        observer.GetText("stdout").ShouldContain("True is True, next to {{ 7*7 }}");
        observer.GetText("stdout").ShouldContain("{{ 7*7 }} is True, next to {{ 7*7 }}");
    }

    /// <summary>
    /// A load balancer's configuration needs the addresses of other hosts, but the playbook must act only on the step's hosts.
    /// </summary>
    [SshHostsFact]
    public async Task Playbook_InventoryHostOutsideStep_IsVisibleButUnreachable()
    {
        const string Play = """
            - hosts: web
              gather_facts: false
              tasks:
                - debug: {msg: "{{ groups['db'] }} at {{ hostvars[groups['db'][0]].ansible_host }} with {{ hostvars['other'].port_of_db }}"}
                - {name: Elsewhere, command: "true", delegate_to: other}
            - {hosts: db, gather_facts: false, tasks: [{name: Never, shell: "touch /tmp/acted"}]}
            """;
        var labels = ImmutableSortedDictionary<string, string>.Empty.Add("role", "db").Add("port_of_db", "5432");

        var (result, observer) = await RunPlaybookAsync(Play, ["site.yml"], configureStep: step => step with
        {
            Planned = step.Planned! with { Inventory = [new("other", hostFixture.Hosts["other"].Address, labels)] },
        });

        observer.GetText("stdout").ShouldContain($"['other'] at {hostFixture.Hosts["other"].Address} with 5432");
        result.Outcome.ShouldNotBe(StepOutcome.Succeeded);
        result.Detail.ShouldMention("not one of the hosts");
        (await hostFixture.Hosts.RunCommandAsync("other", "ls /tmp/acted")).ExitCode.ShouldNotBe(0);
    }

    [SshHostsFact]
    public async Task Playbook_TaskFailsOnOneHost_OtherHostsContinue()
    {
        const string Play = """
            - hosts: all
              gather_facts: false
              tasks:
                - name: Reload
                  shell: test $(hostname) != web-1 || { echo "no such unit" >&2; exit 3; }
            """;

        var (result, observer) = await RunPlaybookAsync(Play, ["site.yml"]);

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.Failed, StepReason.ExitCode), result.StderrTail);
        result.Detail!.ShouldContain("failed on 1 of 2 hosts (web-1)");
        result.Detail!.ShouldContain("Reload: ");
        observer.GetText("stdout").ShouldContain("no such unit");
        observer.Chunks.SelectMany(c => c.Hosts.IsDefault ? [] : c.Hosts).Single(h => h.State == StepState.Succeeded).Host.ShouldBe("web-2");
    }

    [SshHostsFact]
    public async Task Playbook_CheckMode_MarksTasksWithUnknownEffect()
    {
        const string Play = """
            - hosts: all
              gather_facts: false
              tasks:
                - {name: Restart, command: /bin/true}
                - {name: Each one, shell: "true", loop: [a, b]}
                - {name: Never, command: /bin/true, when: false}
                - {name: Line, copy: {content: "x\n", dest: /tmp/dry}}
            """;

        var (result, observer) = await RunPlaybookAsync(Play, ["site.yml", "--check", "--diff"]);

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail + result.StderrTail);
        var output = observer.Chunks.Where(c => c is { Type: "stdout", Host: "web-1" }).Aggregate("", (text, chunk) => text + chunk.Data);
        output.ShouldContain("unseen      Restart: what it would do is not known beforehand\n");
        output.ShouldContain("unseen      Each one: what it would do is not known beforehand\n");
        output.ShouldContain("skipped     Never\n");
        output.ShouldContain("changed     Line\n");
    }

    [SshHostsTheory]
    [InlineData("- hosts: [", "site.yml", "site.yml:2:1: (YAML parsing failed: .*)?did not find expected node content")]
    [NightlyData("- hosts: all\n  tasks: [{nosuch: {}}]", "site.yml", "site.yml:2:11: couldn't resolve module/action 'nosuch'")]
    [NightlyData("- hosts: all", "other.yml", "other.yml")]
    [InlineData("- hosts: db\n  tasks: [{ping: }]", "site.yml", "no play in site.yml matches web-1: its groups are web, site_fra")]
    [InlineData("$ANSIBLE_VAULT;1.1;AES256\n3061\n", "site.yml", "--vault-password-file /run/cavra/credentials/ID")]
    public async Task Playbook_CannotStart_ReportsNotRunWithReason(string play, string fileName, string expectedError)
    {
        var (end, _) = await RunPlaybookAsync(play, [fileName]);

        (end.Outcome, end.Detail)
            .ShouldSatisfyAllConditions(e => e.Outcome.ShouldBe(StepOutcome.NotRun), e => e.Detail!.ShouldMatch(expectedError));
    }

    [SshHostsFact]
    public async Task Playbook_ConfigDisablesHostKeyCheck_StillRejectsChangedKey()
    {
        var hostsWithWrongKey = hostFixture.CreatePlannedWebHosts().Select(h => h with { HostKeys = [hostFixture.OtherHostKey] }).ToImmutableArray();

        var (result, _) = await RunPlaybookAsync(
            "- hosts: all\n  gather_facts: false\n  tasks: [{ping: }]", ["site.yml"], hostsWithWrongKey,
            ("ansible.cfg", "[defaults]\nhost_key_checking = False\n[ssh_connection]\nssh_args = -o StrictHostKeyChecking=no\n"));

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.NotRun, StepReason.HostKeyChanged), result.Detail);
    }

    [SshHostsFact]
    public async Task Playbook_Cancelled_StartsNoFurtherTask()
    {
        const string Play = """
            - hosts: all
              gather_facts: false
              tasks:
                - {name: First, shell: "touch /tmp/first; sleep 3"}
                - {name: Second, shell: "touch /tmp/second"}
            """;
        using var cancellation = new CancellationTokenSource();

        var running = RunPlaybookAsync(Play, ["site.yml"], cancellationToken: cancellation.Token);
        await hostFixture.WaitForFileAsync("web-1", "/tmp/first");
        await cancellation.CancelAsync();
        var (result, _) = await running;

        result.Reason.ShouldBe(StepReason.Cancelled, result.Detail);
        (await hostFixture.Hosts.RunCommandAsync("web-1", "ls /tmp")).Output.ShouldNotContain("second");
    }

    private async Task<(StepExecutionResult End, RecordingStepObserver Said)> RunPlaybookAsync(
        string play, ImmutableArray<string> command, ImmutableArray<PlannedHost> hosts = default, (string Name, string Text)? extraFile = null,
        Func<StepExecution, StepExecution>? configureStep = null, string? folder = null, CancellationToken cancellationToken = default)
    {
        var observer = new RecordingStepObserver();
        folder ??= CreateFolder();
        await File.WriteAllTextAsync(Path.Combine(folder, "site.yml"), play, CancellationToken.None);
        if (extraFile is var (name, text))
            await File.WriteAllTextAsync(Path.Combine(folder, name), text, CancellationToken.None);
        var targetHosts = hosts.IsDefault ? hostFixture.CreatePlannedWebHosts() : hosts;
        var step = HostStepFactory.CreateSshStep(
            targetHosts, command, sandbox.CreateWorkFolder(), await File.ReadAllBytesAsync(hostFixture.Hosts.KeyFile, CancellationToken.None));
        step = HostStepFactory.ConvertToPlaybook(step, folder);
        step = configureStep?.Invoke(step) ?? step;
        return (await sandbox.CreateExecutor().RunStepAsync(step, observer, cancellationToken)
            .WaitAsync(WaitTimeout, CancellationToken.None), observer);
    }

    private string CreateFolder(params (string Name, string Text)[] files)
    {
        var folder = Directory.CreateDirectory(sandbox.CreateWorkFolder() + "-playbooks").FullName;
        foreach (var (name, text) in files)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(folder, name))!);
            File.WriteAllText(Path.Combine(folder, name), text);
        }

        return folder;
    }

    private static HostProgress GetResult(RecordingStepObserver observer, string host) =>
        observer.Chunks.SelectMany(chunk => chunk.Hosts.IsDefault ? [] : chunk.Hosts).Last(progress => progress.Host == host);

    /// <summary>Provides two web servers and one additional host. The SSH user can become root on all of them.</summary>
    public sealed class PlaybookHostsFixture : IAsyncLifetime
    {
        internal SshHostFixture Hosts { get; private set; } = null!;

        internal string OtherHostKey => Hosts["other"].HostKey;

        public async ValueTask InitializeAsync()
        {
            if (new SshHostsFactAttribute().Skip is null)
                Hosts = await SshHostFixture.StartAsync([.. new[] { "web-1", "web-2", "other" }.Select(n => new SshHostOptions(n) { Sudoers = "deploy ALL=(ALL) NOPASSWD: ALL" })]);
        }

        public async ValueTask DisposeAsync()
        {
            if (Hosts is not null)
                await Hosts.DisposeAsync();
        }

        internal ImmutableArray<PlannedHost> CreatePlannedWebHosts() =>
        [
            .. new[] { "web-1", "web-2" }.Select(name => HostStepFactory.CreatePlannedHost(Hosts[name]) with
            {
                Labels = ImmutableSortedDictionary<string, string>.Empty.Add("group", "web").Add("site", "fra"),
            }),
        ];

        internal async Task WaitForFileAsync(string host, string path)
        {
            using var timeout = new CancellationTokenSource(WaitTimeout);
            // Poll on the host itself, so that one SSH call is enough.
            var result = await Hosts.RunCommandAsync(host, $"for n in $(seq 500); do test -e {path} && exit; sleep 0.1; done; exit 1").WaitAsync(timeout.Token);
            result.ExitCode.ShouldBe(0);
        }
    }
}
