using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Runs unmodified playbooks with real Ansible on real SSH hosts.</summary>
[Trait("Tier", "Slow")]
public sealed partial class PlaybookStepTests(SandboxFixture sandbox, PlaybookStepTests.Machines machines)
    : IClassFixture<SandboxFixture>, IClassFixture<PlaybookStepTests.Machines>
{
    private static readonly TimeSpan Generous = TimeSpan.FromMinutes(4);

    [SshHostsFact]
    public async Task Playbook_ChangesItsHosts_AndSaysForEachHostAndTaskWhatItDid()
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

        var (first, said) = await Run(Play, ["site.yml", "-e", "release={{ 7*7 }}"]);
        var (second, _) = await Run(Play, ["site.yml", "-e", "release={{ 7*7 }}"]);

        first.Outcome.ShouldBe(StepOutcome.Succeeded, first.Detail + first.StderrTail + said.Text("stdout"));
        var output = said.Chunks.Where(c => c is { Type: "stdout", Host: "web-1" }).Aggregate("", (text, chunk) => text + chunk.Data);
        output.ShouldContain("changed     A line for people\n");
        output.ShouldContain("root");
        output.ShouldContain("ok=5 changed=1");
        said.Chunks.SelectMany(c => c.Hosts.IsDefault ? [] : c.Hosts).Where(h => h.State == StepState.Succeeded).Select(h => h.Host)
            .ShouldBe(["web-1", "web-2"], ignoreOrder: true);
        (await machines.Hosts.Run("web-2", "cat '/etc/motd.d-{{ 7*7 }}'")).Output.ShouldBe("from web-2 in fra\n");
        second.Outcome.ShouldBe(StepOutcome.Succeeded);
    }

    /// <summary>
    /// A value that an earlier step captured on a host becomes a variable of that host. It overrides a playbook variable of the same name.
    /// </summary>
    [SshHostsFact]
    public async Task ValueThatDiffersBetweenHosts_IsAVariableOfEach()
    {
        const string Play = """
            - hosts: all
              gather_facts: false
              vars: {found: of the playbook}
              tasks:
                - debug: {msg: "{{ found }} is {{ found is string }}, next to {{ hostvars['web-2'].found }}"}
            """;
        var command = new StepCommand { Argv = ["site.yml", "-e", "found={{steps.look.found}}"] };

        var (end, said) = await Run(Play, ["site.yml", "-e", "found=steps.look.found"], change: step => step with
        {
            Planned = step.Planned! with
            {
                Template = new StepTemplate { Command = command, Needs = ["steps.look.found"] },
                HostValues = [new("web-1", [new("steps.look.found", "True")]), new("web-2", [new("steps.look.found", "{{ 7*7 }}")])],
            },
        });

        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail + end.StderrTail);
        said.Text("stdout").ShouldContain("True is True, next to {{ 7*7 }}");
        said.Text("stdout").ShouldContain("{{ 7*7 }} is True, next to {{ 7*7 }}");
    }

    /// <summary>
    /// A load balancer's configuration needs the addresses of other hosts, but the playbook must act only on the step's hosts.
    /// </summary>
    [SshHostsFact]
    public async Task HostBesideThoseOfTheStep_IsKnown_AndCannotBeReached()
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

        var (end, said) = await Run(Play, ["site.yml"], change: step => step with
        {
            Planned = step.Planned! with { Inventory = [new("other", machines.Hosts["other"].Address, labels)] },
        });

        said.Text("stdout").ShouldContain($"['other'] at {machines.Hosts["other"].Address} with 5432");
        end.Outcome.ShouldNotBe(StepOutcome.Succeeded);
        end.Detail!.ShouldContain("is not one of the hosts of this step");
        (await machines.Hosts.Run("other", "ls /tmp/acted")).ExitCode.ShouldNotBe(0);
    }

    [SshHostsFact]
    public async Task TaskThatFailsOnOneHost_FailsThatHost_AndTheOthersGoOn()
    {
        const string Play = """
            - hosts: all
              gather_facts: false
              tasks:
                - name: Reload
                  shell: test $(hostname) != web-1 || { echo "no such unit" >&2; exit 3; }
            """;

        var (end, said) = await Run(Play, ["site.yml"]);

        (end.Outcome, end.Reason).ShouldBe((StepOutcome.Failed, StepReason.ExitCode), end.StderrTail);
        end.Detail!.ShouldContain("failed on 1 of 2 hosts (web-1)");
        end.Detail!.ShouldContain("Reload: ");
        said.Text("stdout").ShouldContain("no such unit");
        said.Chunks.SelectMany(c => c.Hosts.IsDefault ? [] : c.Hosts).Single(h => h.State == StepState.Succeeded).Host.ShouldBe("web-2");
    }

    [SshHostsFact]
    public async Task DryRun_NamesTheTasksThatItSaysNothingAbout()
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

        var (end, said) = await Run(Play, ["site.yml", "--check", "--diff"]);

        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail + end.StderrTail);
        var output = said.Chunks.Where(c => c is { Type: "stdout", Host: "web-1" }).Aggregate("", (text, chunk) => text + chunk.Data);
        output.ShouldContain("unseen      Restart: what it would do is not known beforehand\n");
        output.ShouldContain("unseen      Each one: what it would do is not known beforehand\n");
        output.ShouldContain("skipped     Never\n");
        output.ShouldContain("changed     Line\n");
    }

    [SshHostsTheory]
    [InlineData("- hosts: [", "site.yml", "site.yml:2:1: did not find expected node content")]
    [InlineData("- hosts: all\n  tasks: [{nosuch: {}}]", "site.yml", "site.yml:2:11: couldn't resolve module/action 'nosuch'")]
    [InlineData("- hosts: all", "other.yml", "other.yml")]
    [InlineData("- hosts: db\n  tasks: [{ping: }]", "site.yml", "no play in site.yml matches web-1: its groups are web, site_fra")]
    [InlineData("- hosts: all\n  vars: {x: !vault '$ANSIBLE_VAULT;1.1;AES256\n\n    3061'}\n  tasks: [{debug: {var: x}}]", "site.yml", "--vault-password-file /run/cavra/credentials/ID")]
    public async Task PlaybookThatCannotRun_ChangesNothing_AndSaysWhy(string play, string name, string why)
    {
        var (end, _) = await Run(play, [name]);

        (end.Outcome, end.Detail).ShouldSatisfyAllConditions(e => e.Outcome.ShouldBe(StepOutcome.NotRun), e => e.Detail!.ShouldContain(why));
    }

    [SshHostsFact]
    public async Task HostKeyThatIsNotTheApprovedOne_IsNotTrusted_WhateverTheRepositorySays()
    {
        var others = machines.Planned().Select(h => h with { HostKeys = [machines.OtherKey] }).ToImmutableArray();

        var (end, _) = await Run(
            "- hosts: all\n  gather_facts: false\n  tasks: [{ping: }]", ["site.yml"], others,
            ("ansible.cfg", "[defaults]\nhost_key_checking = False\n[ssh_connection]\nssh_args = -o StrictHostKeyChecking=no\n"));

        (end.Outcome, end.Reason).ShouldBe((StepOutcome.NotRun, StepReason.HostKeyChanged), end.Detail);
    }

    [SshHostsFact]
    public async Task StoppedPlaybook_BeginsNoFurtherTask()
    {
        const string Play = """
            - hosts: all
              gather_facts: false
              tasks:
                - {name: First, shell: "touch /tmp/first; sleep 3"}
                - {name: Second, shell: "touch /tmp/second"}
            """;
        using var stop = new CancellationTokenSource();

        var running = Run(Play, ["site.yml"], stop: stop.Token);
        await machines.FileExists("web-1", "/tmp/first");
        await stop.CancelAsync();
        var (end, _) = await running;

        end.Reason.ShouldBe(StepReason.Cancelled, end.Detail);
        (await machines.Hosts.Run("web-1", "ls /tmp")).Output.ShouldNotContain("second");
    }

    private async Task<(StepExecutionResult End, RecordingObserver Said)> Run(
        string play, ImmutableArray<string> command, ImmutableArray<PlannedHost> hosts = default, (string Name, string Text)? other = null,
        Func<StepExecution, StepExecution>? change = null, string? folder = null, CancellationToken stop = default)
    {
        var observer = new RecordingObserver();
        folder ??= CreateFolder();
        await File.WriteAllTextAsync(Path.Combine(folder, "site.yml"), play, CancellationToken.None);
        if (other is var (name, text))
            await File.WriteAllTextAsync(Path.Combine(folder, name), text, CancellationToken.None);
        var acted = hosts.IsDefault ? machines.Planned() : hosts;
        var step = HostStep.Of(acted, command, sandbox.NewWorkFolder(), await File.ReadAllBytesAsync(machines.Hosts.KeyFile, CancellationToken.None));
        step = HostStep.ConvertToPlaybook(step, folder);
        step = change?.Invoke(step) ?? step;
        return (await sandbox.Executor().RunStepAsync(step, observer, stop).WaitAsync(Generous, CancellationToken.None), observer);
    }

    private string CreateFolder(params (string Name, string Text)[] files)
    {
        var folder = Directory.CreateDirectory(sandbox.NewWorkFolder() + "-playbooks").FullName;
        foreach (var (name, text) in files)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(folder, name))!);
            File.WriteAllText(Path.Combine(folder, name), text);
        }

        return folder;
    }

    private static HostProgress GetResult(RecordingObserver said, string host) =>
        said.Chunks.SelectMany(chunk => chunk.Hosts.IsDefault ? [] : chunk.Hosts).Last(progress => progress.Host == host);

    /// <summary>Provides two web servers and one additional host. The SSH user can become root on all of them.</summary>
    public sealed class Machines : IAsyncLifetime
    {
        internal SshHosts Hosts { get; private set; } = null!;

        internal string OtherKey => Hosts["other"].HostKey;

        public async ValueTask InitializeAsync()
        {
            if (new SshHostsFactAttribute().Skip is null)
                Hosts = await SshHosts.Start([.. new[] { "web-1", "web-2", "other" }.Select(n => new SshHostSetup(n) { Sudoers = "deploy ALL=(ALL) NOPASSWD: ALL" })]);
        }

        public async ValueTask DisposeAsync()
        {
            if (Hosts is not null)
                await Hosts.DisposeAsync();
        }

        internal ImmutableArray<PlannedHost> Planned() =>
        [
            .. new[] { "web-1", "web-2" }.Select(name => HostStep.Planned(Hosts[name]) with
            {
                Labels = ImmutableSortedDictionary<string, string>.Empty.Add("group", "web").Add("site", "fra"),
            }),
        ];

        internal async Task FileExists(string host, string path)
        {
            using var bound = new CancellationTokenSource(Generous);
            // Poll on the host itself, so that one SSH call is enough.
            var found = await Hosts.Run(host, $"for n in $(seq 500); do test -e {path} && exit; sleep 0.1; done; exit 1").WaitAsync(bound.Token);
            found.ExitCode.ShouldBe(0);
        }
    }
}
