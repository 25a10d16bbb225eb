using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

// A playbook whose hosts share data is refused before its first task if those hosts are in different waves.
public sealed partial class PlaybookStepTests
{
    private static readonly (string Name, string Text)[] SharingFiles =
    [
        ("peers.j2", "{% for h in groups.web | sort if hostvars[h].peer is defined %}{{ hostvars[h].peer }} {% endfor %}"),
        ("alias.j2", "{% for h in ansible_play_hosts %}{% set v = hostvars[h] %}{{ v.ansible_hostname | default('') }}{% endfor %}"),
        ("group_vars/web.yml", "address: '{{ ansible_default_ipv4.address }}'"),
        ("secrets.yml", "db_password: \"{{ lookup('password', 'credentials/db length=12') }}\""),
        ("once.yml", "- {name: Migrate, raw: id, run_once: true}"),
        ("roles/lb/defaults/main.yml", "upstreams: \"{{ groups.web | map('extract', hostvars, ['ansible_facts', 'fqdn']) | list }}\""),
        ("roles/lb/tasks/main.yml", "- include_tasks: '{{ ansible_system }}.yml'"),
        ("roles/lb/tasks/Linux.yml", "- template: {src: lb.j2, dest: /tmp/lb}"),
        ("roles/lb/templates/lb.j2", "{% include 'servers.j2' %}"),
        ("roles/lb/templates/servers.j2", "{{ upstreams }}"),
    ];

    [SshHostsTheory]
    [InlineData("{set_fact: {peer: a}}, {template: {src: peers.j2, dest: /tmp/peers}}", "site.yml:1 ... 'template' ... 'peer' of web-2 ... peers.j2")]
    [NightlyData("{setup: }, {template: {src: alias.j2, dest: /tmp/peers}}", "reads 'ansible_hostname' of web-2")]
    [NightlyData("{setup: }, {include_role: {name: lb}}", "roles/lb/tasks/Linux.yml:1: The task 'lb : template' reads 'ansible_facts' of web-2")]
    [NightlyData("{setup: }, {raw: 'echo {{ hostvars[item].address }}', loop: '{{ groups.web }}'}", "reads 'address' of web-2")]
    [NightlyData("{raw: id, register: who}, {raw: id, when: 'hostvars[groups.web[0]].who is defined'}", "reads 'who' of web-1")]
    [InlineData("{include_vars: secrets.yml}, {raw: 'echo {{ db_password }}'}", "each wave ... 'db_password'")]
    [NightlyData("{raw: 'echo {{ item }}', with_password: credentials/db}", "another password in each wave")]
    [InlineData("{raw: hostname, register: leader, run_once: true, changed_when: false}, {raw: 'echo {{ leader.stdout }}'}", "own value of 'leader'")]
    [NightlyData("{set_fact: {leader: '{{ inventory_hostname }}'}, run_once: true}, {raw: 'echo {{ leader }}'}", "own value of 'leader'")]
    [NightlyData("{include_tasks: once.yml}", "once.yml:1: The task 'Migrate' has run_once")]
    [InlineData("{raw: 'echo {{ ansible_play_batch }}'}", "reads 'ansible_play_batch'")]
    [InlineData("{group_by: {key: ready}}, {raw: 'echo {{ groups.ready }}'}", "reads the group 'ready'")]
    [InlineData("{fetch: {src: /etc/hostname, dest: first, flat: true}, when: 'inventory_hostname == groups.web[0]'}, {copy: {src: first, dest: /tmp/first-host}}",
        "reads first, which a task writes for web-1")]
    public async Task Playbook_DependsOnWaves_IsRefusedBeforeAnyChange(string tasks, string expectedError)
    {
        var (result, _) = await RunPlaybookAsync($"[{{{WebPlay}, tasks: [{Changes}, {tasks}]}}]", ["site.yml"], folder: CreateFolder(SharingFiles),
            configureStep: step => SetRollout(step, new(1, 1, 0)));

        result.Detail.ShouldMention(expectedError);
        result.Outcome.ShouldBe(StepOutcome.NotRun);
    }

    [SshHostsFact]
    public async Task Playbook_IndependentOfWaves_HasTheSameEffectAsAnsiblePlaybook()
    {
        const string Play = """
            - hosts: web
              gather_facts: false
              vars_files: [secrets.yml]
              vars: {clustered: false, own: "{{ inventory_hostname }}", stored: "{{ lookup('password', 'stored') }}"}
              tasks:
                - set_fact: {peer: "{{ inventory_hostname }}"}
                - {set_fact: {release: "{{ 6 + 1 }}"}, run_once: true}
                - {include_tasks: once.yml, when: clustered | bool}
                - {template: {src: peers.j2, dest: /tmp/peers}, when: clustered}
                - raw: 'echo "{{ inventory_hostname }} {{ text }}" >> {{ log }}'
                  delegate_to: other
                  vars:
                    text: >-
                      {{ hostvars[own].peer }} {{ groups.web | map('extract', hostvars, 'site') | join }} {{ release }} {{ stored }}
                      {{ db_password if clustered else 'alone' }} {{ lookup('password', '/dev/null') | length }}
            """;
        var folder = CreateFolder([.. SharingFiles, ("stored", "fixed\n"),
            ("ansible.cfg", "[defaults]\ninventory = hosts\nforks = 1\n"), ("hosts", "other\n[web]\nweb-1 site=fra\nweb-2 site=fra\n")]);

        var log = await CompareWithAnsiblePlaybookAsync(Play, folder, new Rollout(1, 1, 0), isLogKnown: true);

        log.ShouldBe("web-1 web-1 frafra 7 fixed alone 20\nweb-2 web-2 frafra 7 fixed alone 20\n");
    }

    [SshHostsFact]
    public async Task Playbook_SharesDataInOneWave_RunsUntilItWouldLoseAPassword()
    {
        const string Tasks = "{set_fact: {peer: a}}, {raw: \"echo {{ lookup('template', 'peers.j2') }} >/tmp/shared\"}, "
            + "{raw: 'echo {{ db_password }} >/tmp/shared'}";

        var (result, observer) = await RunPlaybookAsync(
            $"[{{{WebPlay}, vars_files: [secrets.yml], tasks: [{Tasks}]}}]", ["site.yml"], folder: CreateFolder(SharingFiles));

        result.Outcome.ShouldBe(StepOutcome.Failed, result.Detail);
        var written = (await hostFixture.Hosts.RunCommandAsync("web-1", "cat /tmp/shared")).Output;
        written.ShouldStartWith("a a");
        (await hostFixture.Hosts.RunCommandAsync("web-2", "cat /tmp/shared")).Output.ShouldBe(written);
        (observer.GetText("stdout") + observer.GetText("stderr")).ShouldMention("credentials/db ... writable");
    }

    [SshHostsTheory]
    [InlineData(false, "retry leaves out")]
    [InlineData(true, "out of the rolling update")]
    public async Task Playbook_ReadsHostThatTheAttemptLeavesOut_IsRefused(bool isRollingUpdate, string expectedAdvice)
    {
        var web = hostFixture.CreatePlannedWebHosts();
        ImmutableArray<KnownHost> rolling = isRollingUpdate ? [new(web[1].Name, web[1].Address, web[1].Labels!) { IsInOtherWave = true }] : default;

        var (result, _) = await RunPlaybookAsync(
            $"[{{{WebPlay}, tasks: [{{set_fact: {{peer: a}}}}, {{template: {{src: peers.j2, dest: /tmp/peers}}}}]}}]", ["site.yml"],
            isRollingUpdate ? [web[0]] : web, folder: CreateFolder(SharingFiles),
            configureStep: step => step with { Hosts = [web[0]], Planned = step.Planned! with { Inventory = rolling } });

        result.Detail.ShouldNotBeNull().ShouldContain("reads 'peer' of web-2");
        result.Detail.ShouldContain(expectedAdvice);
        result.Outcome.ShouldBe(StepOutcome.NotRun);
    }

    [SshHostsFact]
    public async Task Playbook_NameOfSharedVariableKnownOnlyAtRunTime_FailsTheTask()
    {
        const string Tasks = "{set_fact: {peer: a, key: \"{{ 'reep' | reverse }}\"}}, {raw: \"echo {{ hostvars['web-2'][key] | default('') }}\"}";

        var (result, _) = await RunPlaybookAsync(
            $"[{{{WebPlay}, tasks: [{Tasks}]}}]", ["site.yml"], configureStep: step => SetRollout(step, new(1, 1, 0)));

        result.Detail.ShouldMention("'peer' of web-2 ... another wave");
    }
}
