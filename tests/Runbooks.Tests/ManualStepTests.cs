using Cavra.Actors.Approvals;
using Cavra.Actors.Plans;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Runbooks.Tests;

/// <summary>Tests how manual steps are validated and planned.</summary>
public sealed class ManualStepTests
{
    private const string Yaml = """
        runbook_id: rb-manual
        title: Manual
        steps:
          - {name: Lag, id: lag, command: [df], outputs: [{name: seconds, pattern: '[0-9]+'}]}
          - name: Go on
            id: ask
            ask: |
              The lag is {{steps.lag.seconds}} s.
              Go on?
            answers: [yes, no]
            outputs: [{name: host, pattern: "web-[0-9]+", required: true}]
            by: sre
          - {name: Restart, command: [service, "{{steps.ask.host}}", restart], when: steps.ask.answer == 'yes', rollback: {command: [ls]}}
        """;

    [Theory]
    [InlineData(EnvironmentProfile.DevFlex)]
    [InlineData(EnvironmentProfile.ProdStandard)]
    public void Compile_ManualStep_NeedsNoApprovalOrRollback(EnvironmentProfile profile)
    {
        var runbook = RunbookLoader.LoadStored(CanonicalRunbookSerializer.ToJson(RunbookSamples.LoadValid(Yaml))).Runbook!;
        var plan = PlanFixture.CompilePlan(new CompileRequest
        {
            Runbook = runbook,
            Version = 1,
            RunbookDigest = CanonicalRunbookSerializer.ComputeDigest(runbook),
            Profile = profile,
            Policy = PolicyData.Default,
        });

        var step = plan.Steps[1];
        step.Question!.Text.ShouldBe("The lag is steps.lag.seconds s.\nGo on?\n");
        (step.Question.By, step.ApprovalPolicy, step.Decision.Verdict).ShouldBe(("sre", "none", Verdict.Allow));
        step.Question.Answers.ShouldBe(["yes", "no"]);
        plan.Gates.ShouldAllBe(g => !g.StepNumbers.Contains(2));
        plan.Requirements.Capabilities.ShouldContain(StandardWorker.Capability);
    }

    [Fact]
    public void Load_ManualStep_DoesNotInheritRunbookHosts()
    {
        var runbook = RunbookSamples.LoadValid("{runbook_id: rb-x, title: T, hosts: web, steps: [{name: A, ask: Look}, {name: B, command: [df]}]}");
        runbook.Steps.Select(s => s.Hosts.Length).ShouldBe([0, 1]);
    }

    [Theory]
    [InlineData(EnvironmentProfile.DevFlex)]
    [InlineData(EnvironmentProfile.ProdStandard)]
    public void Compile_StoredManualRollback_PlansRollbackQuestion(EnvironmentProfile profile)
    {
        var runbook = RunbookSamples.LoadValid("""
            runbook_id: rb-valve
            title: Valve
            inputs: [{name: valve, default: V7}]
            steps:
              - name: Close it
                id: close
                ask: "Close `{{inputs.valve}}`."
                by: plant
                outputs: [{name: turns, type: integer, required: true}]
                rollback: {ask: "Open `{{inputs.valve}}` by {{steps.close.turns}} turns.", timeout: 1h}
              - {name: Flush, command: [ls], rollback: {command: [ls]}}
            """);
        var json = CanonicalRunbookSerializer.ToJson(runbook);
        var stored = RunbookLoader.LoadStored(json);
        CanonicalRunbookSerializer.ToJson(stored.Runbook!).ShouldBe(json);

        var plan = PlanFixture.CompilePlan(new CompileRequest
        {
            Runbook = stored.Runbook!,
            Version = 1,
            RunbookDigest = CanonicalRunbookSerializer.ComputeDigest(runbook),
            Profile = profile,
            Policy = PolicyData.Default,
        });

        var step = plan.Steps[0];
        var question = step.Rollback!.Question!;
        (question.Text, question.By, question.TimeoutSeconds).ShouldBe(("Open `V7` by steps.close.turns turns.", "plant", 3600));
        // The person who could not complete the step decides how the session continues.
        step.OnFailure.ShouldBe(profile == EnvironmentProfile.DevFlex ? OnFailure.Fail : OnFailure.Pause);
        ApprovalStep.FromPlannedStep(step, default, new(default, default, default, []))
            .Rollback!.Command.Argv.ShouldBe(["ask", "Open `V7` by steps.close.turns turns."]);
    }

    [Theory]
    [InlineData("{name: A, ask: Look, command: [df]}", "`command` cannot be used with `ask`")]
    [InlineData("{name: A, ask: Look, rollback: {command: [df]}}", "must also be manual")]
    [InlineData("{name: A, command: [df], rollback: {ask: Look}}", "must be a command")]
    [InlineData("{name: A, ask: Look, rollback: {ask: Look, command: [df]}}", "`command` cannot be used with `ask`")]
    [InlineData("{name: A, ask: Look, rollback: {ask: 'Look at {{steps.b.x}}'}}", "No earlier step has the id b")]
    [InlineData("{name: A, command: [df], answers: [yes]}", "The field `answers` requires `ask`")]
    [InlineData("{name: A, id: a, ask: Look}, {name: B, command: [echo, '{{steps.a.host}}']}", "Step a has no output host")]
    [InlineData("{name: A, ask: 'Look at {{steps.b.x}}'}", "No earlier step has the id b")]
    [InlineData("{name: A, hosts: web, steps: [{name: B, ask: Look}]}", "Unknown field ask")]
    [InlineData("{name: A, id: a, command: [df], outputs: [{name: x, type: integer}]}", "can only have the type list")]
    [InlineData("{name: A, id: a, command: [df], outputs: [{name: x, required: true}]}", "only allowed in the outputs")]
    [InlineData("{name: A, id: a, ask: Look, outputs: [{name: x, file: y}]}", "not allowed in the outputs")]
    [InlineData("{name: A, ask: Look, outputs: [{name: x}]}", "needs an id")]
    public void Load_InvalidManualStep_ReportsProblem(string steps, string message) =>
        RunbookLoader.Load($"runbook_id: rb-x\ntitle: T\nsteps: [{steps}]\n").Problems
            .ShouldContain(p => p.Message.Contains(message, StringComparison.Ordinal));
}
