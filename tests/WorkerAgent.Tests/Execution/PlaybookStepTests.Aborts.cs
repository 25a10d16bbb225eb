using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

// Tests hosts on which Ansible stops without counting a failure. Such hosts must be reported as failed, because a retry runs only on hosts
// that have not succeeded.
public sealed partial class PlaybookStepTests
{
    private const string ForAll = "hosts: all, gather_facts: false";
    private const string Passes = "{debug: {msg: done}}";
    private const string FailsOnFirst = "{fail: {msg: broken}, when: inventory_hostname == 'web-1'}";

    [SshHostsTheory]
    [InlineData($"[{{{ForAll}, tasks: [{Passes}, {{fail: {{msg: broken}}, run_once: true}}, {Passes}]}}]")]
    [InlineData($"[{{{ForAll}, any_errors_fatal: true, tasks: [{FailsOnFirst}, {Passes}]}}]")]
    [InlineData($"[{{{ForAll}, max_fail_percentage: 10, tasks: [{FailsOnFirst}, {Passes}]}}]")]
    [InlineData($"[{{{ForAll}, tasks: [{Passes}]}}, {{{ForAll}, serial: 1, tasks: [{FailsOnFirst}]}}]")]
    [InlineData($"[{{{ForAll}, tasks: [{Passes}]}}, {{hosts: web-1, gather_facts: false, tasks: [{FailsOnFirst}]}}, {{{ForAll}}}]")]
    public async Task HostThatAnsibleAborted_HasFailed_AndNamesTheCause(string play)
    {
        var (_, said) = await Run(play, ["site.yml"]);

        var aborted = GetResult(said, "web-2");
        (aborted.State, aborted.Outcome).ShouldBe((StepState.Failed, StepOutcome.Failed));
        aborted.Detail.ShouldBe("Ansible aborted the playbook on this host after a failure on web-1: fail: broken");
    }

    [SshHostsTheory]
    [InlineData("- hosts: [", StepOutcome.Failed)]
    [InlineData($"[{{{ForAll}, tasks: [{{debug: {{msg: \"{{{{ lookup('pipe', 'kill -KILL 0') }}}}\"}}}}]}}]", StepOutcome.Unknown)]
    [InlineData($"[{{{ForAll}, tasks: [{{block: [{FailsOnFirst}], rescue: [{Passes}]}}, {{meta: end_play}}]}}]", StepOutcome.Succeeded)]
    public async Task SecondPlaybook_DecidesTheOutcome_AfterTheFirstSucceeded(string second, StepOutcome outcome)
    {
        var (end, said) = await Run($"[{{{ForAll}, tasks: [{Passes}]}}]", ["site.yml", "second.yml"], other: ("second.yml", second));

        GetResult(said, "web-1").Outcome.ShouldBe(outcome, end.Detail);
    }
}
