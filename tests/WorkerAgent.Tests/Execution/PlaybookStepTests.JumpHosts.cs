using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

// A jump host only forwards connections, and only to the hosts of the step.
public sealed partial class PlaybookStepTests
{
    [SshHostsFact]
    public async Task Playbook_BehindAJumpHost_ReachesItsHost_AndNoOther()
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
            ["site.yml", "-e", "jump=" + machines.Hosts["other"].Address, "-e", "neighbor=" + machines.Hosts["web-2"].Address];

        var (end, said) = await Run(Play, command, [machines.Planned()[0] with { Jump = CreateJumpHost() }], change: AddJumpKey);

        (await machines.Hosts.Run("web-1", "ls /tmp")).Output.ShouldContain("reached", customMessage: end.Detail + said.Text("stdout"));
        (await machines.Hosts.Run("other", "ls /tmp")).Output.ShouldNotContain("reached");
        (await machines.Hosts.Run("web-2", "ls /tmp")).Output.ShouldNotContain("reached");
        said.Text("stdout").ShouldContain("other is not one of the hosts of this step");
        said.Text("stdout").ShouldContain("files ['cred-key']");
    }

    /// <summary>The step has more hosts behind the jump host than the sandbox's connection limit.</summary>
    [SshHostsFact]
    public async Task Playbook_DelegatesToOtherHostsOfTheStep_IncludingItsJumpHost()
    {
        const string Play =
            "[{hosts: all, gather_facts: false, tasks: [{raw: touch /tmp/delegated, delegate_to: '{{ item }}', loop: [other, far-150]}]}]";
        var (jump, planned) = (CreateJumpHost(), machines.Planned());
        var far = Enumerable.Range(1, 150).Select(number => planned[1] with { Name = $"far-{number}", Jump = jump });

        var (end, _) = await Run(Play, ["site.yml"], [planned[0] with { Jump = jump }], change: step =>
            AddJumpKey(step) with { Planned = step.Planned! with { Hosts = [.. step.Hosts, jump, .. far] } });

        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail);
        (await machines.Hosts.Run("other", "ls /tmp")).Output.ShouldContain("delegated");
        (await machines.Hosts.Run("web-2", "ls /tmp")).Output.ShouldContain("delegated");
    }

    [SshHostsFact]
    public async Task JumpHostWithAnotherKey_IsNamed_AndOtherHostsRun()
    {
        var planned = machines.Planned();
        ImmutableArray<PlannedHost> hosts = [planned[0] with { Jump = CreateJumpHost() with { HostKeys = planned[1].HostKeys } }, planned[1]];

        var (_, said) = await Run("[{hosts: all, gather_facts: false, tasks: [{raw: 'true'}]}]", ["site.yml"], hosts, change: AddJumpKey);

        var refused = GetResult(said, "web-1");
        (refused.Outcome, refused.Reason).ShouldBe((StepOutcome.NotRun, StepReason.HostKeyChanged), refused.Detail);
        refused.Detail.ShouldStartWith("other presented an unexpected host key");
        GetResult(said, "web-2").State.ShouldBe(StepState.Succeeded);
    }

    private static StepExecution AddJumpKey(StepExecution step) =>
        step with { Credentials = [.. step.Credentials, new CredentialFile("cred-jump", step.Credentials[0].Content)] };

    private PlannedHost CreateJumpHost() => HostStep.Planned(machines.Hosts["other"]) with { KeyCredential = "cred-jump" };
}
