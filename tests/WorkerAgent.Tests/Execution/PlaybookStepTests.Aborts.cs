using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

// Tests hosts on which Ansible stops without counting a failure. Such hosts must be reported as failed, because a retry runs only on hosts
// that have not succeeded.
public sealed partial class PlaybookStepTests
{
    private const string AllHostsPlay = "hosts: all, gather_facts: false";
    private const string PassingTask = "{debug: {msg: done}}";
    private const string FailOnFirstHostTask = "{fail: {msg: broken}, when: inventory_hostname == 'web-1'}";

    [SshHostsTheory]
    [InlineData($"[{{{AllHostsPlay}, tasks: [{PassingTask}, {{fail: {{msg: broken}}, run_once: true}}, {PassingTask}]}}]")]
    [NightlyData($"[{{{AllHostsPlay}, any_errors_fatal: true, tasks: [{FailOnFirstHostTask}, {PassingTask}]}}]")]
    [NightlyData($"[{{{AllHostsPlay}, max_fail_percentage: 10, tasks: [{FailOnFirstHostTask}, {PassingTask}]}}]")]
    [InlineData($"[{{{AllHostsPlay}, tasks: [{PassingTask}]}}, {{{AllHostsPlay}, serial: 1, tasks: [{FailOnFirstHostTask}]}}]")]
    [NightlyData($"[{{{AllHostsPlay}, tasks: [{PassingTask}]}}, {{hosts: web-1, gather_facts: false, tasks: [{FailOnFirstHostTask}]}}, {{{AllHostsPlay}}}]")]
    public async Task Playbook_AbortedByFailureOnOtherHost_FailsHostWithCause(string play)
    {
        var (_, observer) = await RunPlaybookAsync(play, ["site.yml"]);

        var aborted = GetResult(observer, "web-2");
        (aborted.State, aborted.Outcome).ShouldBe((StepState.Failed, StepOutcome.Failed));
        aborted.Detail.ShouldMention("aborted ... web-1: fail: broken");
    }

    [SshHostsTheory]
    [InlineData("- hosts: [", StepOutcome.Failed)]
    [InlineData($"[{{{AllHostsPlay}, tasks: [{{debug: {{msg: \"{{{{ lookup('pipe', 'kill -KILL 0') }}}}\"}}}}]}}]", StepOutcome.Unknown)]
    [InlineData($"[{{{AllHostsPlay}, tasks: [{{block: [{FailOnFirstHostTask}], rescue: [{PassingTask}]}}, {{meta: end_play}}]}}]", StepOutcome.Succeeded)]
    public async Task Playbook_FirstOfTwoSucceeds_SecondDeterminesOutcome(string secondPlaybook, StepOutcome outcome)
    {
        var (result, observer) = await RunPlaybookAsync($"[{{{AllHostsPlay}, tasks: [{PassingTask}]}}]", ["site.yml", "second.yml"], extraFile: ("second.yml", secondPlaybook));

        GetResult(observer, "web-1").Outcome.ShouldBe(outcome, result.Detail);
    }
}
