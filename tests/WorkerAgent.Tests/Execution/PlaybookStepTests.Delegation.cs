using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

public sealed partial class PlaybookStepTests
{
    [SshHostsFact]
    public async Task Playbook_StepWithMoreThan250Hosts_DelegatesToHostsOfOtherWaves()
    {
        const string Play = """
            - hosts: web-1
              gather_facts: false
              tasks:
                - {raw: "echo {{ inventory_hostname }} >/tmp/drained", delegate_to: "{{ item }}", with_items: "{{ groups.lb }}"}
            """;
        var web = hostFixture.CreatePlannedWebHosts()[0];
        var balancer = HostStepFactory.CreatePlannedHost(hostFixture.Hosts["other"]) with { Labels = web.Labels!.SetItem("group", "lb") };
        var idle = Enumerable.Range(0, 250).Select(n => web with { Name = $"idle-{n}" });

        // Only web-1 is in this attempt, as in a retry.
        var (result, _) = await RunPlaybookAsync(Play, ["site.yml"], [web, balancer, .. idle], configureStep: step => step with { Hosts = [web] });

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail + result.StderrTail);
        (await hostFixture.Hosts.RunCommandAsync("other", "cat /tmp/drained")).Output.ShouldBe("web-1\n");
    }
}
