using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

// A jump host only forwards connections, and only to the hosts of the step.
public sealed partial class PlaybookStepTests
{
    [SshHostsFact]
    public async Task Playbook_ViaJumpHost_ReachesOnlyStepHosts()
    {
        const string Play = """
            - hosts: all
              gather_facts: false
              ignore_errors: true
              ignore_unreachable: true
              vars:
                ansible_ssh_common_args: -o ProxyJump=other
                client: ssh -F /dev/null -o BatchMode=yes -o StrictHostKeyChecking=no -i /run/cavra/credentials/cred-key -l deploy
              tasks:
                - raw: touch /tmp/reached
                - {raw: touch /tmp/reached, delegate_to: other}
                - {raw: touch /tmp/reached, vars: {ansible_host: "{{ jump }}"}}
                - add_host: {name: added, ansible_host: "{{ neighbor }}", ansible_ssh_common_args: -J other}
                - {raw: touch /tmp/reached, delegate_to: added}
                - {raw: "{{ client }} {{ item }} touch /tmp/reached", delegate_to: localhost, loop: ["{{ jump }}", "{{ neighbor }}"]}
                - debug: {msg: "files {{ query('fileglob', '/run/cavra/credentials/*') | map('basename') | list }}"}
            """;
        ImmutableArray<string> command =
            ["site.yml", "-e", "jump=" + hostFixture.Hosts["other"].Address, "-e", "neighbor=" + hostFixture.Hosts["web-2"].Address];

        var (result, observer) = await RunPlaybookAsync(
            Play, command, [hostFixture.CreatePlannedWebHosts()[0] with { Jump = CreateJumpHost() }], configureStep: AddJumpKey);

        (await hostFixture.Hosts.RunCommandAsync("web-1", "ls /tmp")).Output.ShouldContain("reached", customMessage: result.Detail + observer.GetText("stdout"));
        (await hostFixture.Hosts.RunCommandAsync("other", "ls /tmp")).Output.ShouldNotContain("reached");
        (await hostFixture.Hosts.RunCommandAsync("web-2", "ls /tmp")).Output.ShouldNotContain("reached");
        observer.GetText("stdout").ShouldMention("other is not ... hosts");
        observer.GetText("stdout").ShouldContain("files ['cred-key']");
    }

    /// <summary>The step has more hosts behind the jump host than the sandbox's connection limit.</summary>
    [SshHostsFact]
    public async Task Playbook_DelegateTo_ReachesStepHostsIncludingJumpHost()
    {
        const string Play =
            "[{hosts: all, gather_facts: false, tasks: [{raw: touch /tmp/delegated, delegate_to: '{{ item }}', loop: [other, far-150]}]}]";
        var (jump, planned) = (CreateJumpHost(), hostFixture.CreatePlannedWebHosts());
        var remoteHosts = Enumerable.Range(1, 150).Select(number => planned[1] with { Name = $"far-{number}", Jump = jump });

        var (result, _) = await RunPlaybookAsync(Play, ["site.yml"], [planned[0] with { Jump = jump }], configureStep: step =>
            AddJumpKey(step) with { Planned = step.Planned! with { Hosts = [.. step.Hosts, jump, .. remoteHosts] } });

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        (await hostFixture.Hosts.RunCommandAsync("other", "ls /tmp")).Output.ShouldContain("delegated");
        (await hostFixture.Hosts.RunCommandAsync("web-2", "ls /tmp")).Output.ShouldContain("delegated");
    }

    [SshHostsFact]
    public async Task Playbook_JumpHostKeyChanged_SkipsOnlyAffectedHost()
    {
        var planned = hostFixture.CreatePlannedWebHosts();
        ImmutableArray<PlannedHost> hosts = [planned[0] with { Jump = CreateJumpHost() with { HostKeys = planned[1].HostKeys } }, planned[1]];

        var (_, observer) = await RunPlaybookAsync("[{hosts: all, gather_facts: false, tasks: [{raw: 'true'}]}]", ["site.yml"], hosts, configureStep: AddJumpKey);

        var skippedHost = GetResult(observer, "web-1");
        (skippedHost.Outcome, skippedHost.Reason).ShouldBe((StepOutcome.NotRun, StepReason.HostKeyChanged), skippedHost.Detail);
        skippedHost.Detail.ShouldStartWith("other presented an unexpected host key");
        GetResult(observer, "web-2").State.ShouldBe(StepState.Succeeded);
    }

    private static StepExecution AddJumpKey(StepExecution step) =>
        step with { Credentials = [.. step.Credentials, new CredentialFile("cred-jump", step.Credentials[0].Content)] };

    private PlannedHost CreateJumpHost() => HostStepFactory.CreatePlannedHost(hostFixture.Hosts["other"]) with { KeyCredential = "cred-jump" };
}
