using Cavra.Actors.Plans;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Runbooks.Tests.Uses;

/// <summary>Tests passing step outputs into an included runbook and reading the outputs that it returns.</summary>
public sealed class RunbookUseOutputTests
{
    private const string RunbookHeader = "runbook_id: rb-outer\ntitle: T\ninputs: [{name: signal, default: TERM}]\nsteps:\n";
    private const string FindStep = "  - {name: Find, id: find, command: [pgrep, web], outputs: [{name: pid, pattern: '[0-9]+'}, {name: text}]}\n";

    private readonly FakeRunbookCatalog _catalog = new();

    public RunbookUseOutputTests()
    {
        _catalog.StoreRunbook("""
            runbook_id: rb-kill
            title: End a process
            inputs:
              - {name: pid, required: true, pattern: "[0-9]+"}
              - {name: signal, default: TERM}
              - {name: where, default: here}
              - {name: days, type: integer, default: 1}
            steps:
              - name: End {{inputs.pid}}
                id: end
                command: [kill, "-{{inputs.signal}}", "{{inputs.pid}}"]
                outputs: [{name: ended, pattern: '[0-9]+'}, {name: said}]
                targets: ["place:{{inputs.where}}"]
              - {name: Look, shell: true, command: "ps -p {{inputs.pid}}", when: inputs.days > 3}
            outputs: {process: "{{ steps.end.ended }}", said: "{{steps.end.said}}"}
            """);
    }

    [Fact]
    public void SubstituteOutputs_OutputPassedToIncludedRunbook_FillsCommand()
    {
        var plan = CompilePlan(RunbookHeader + FindStep + "  - {name: Use, use: rb-kill, with: {pid: '{{steps.find.pid}}', signal: '{{inputs.signal}}'}}\n");
        var step = plan.Steps[1];

        step.Command.Argv.ShouldBe(["kill", "-TERM", "steps.find.pid"]);
        step.Template!.Needs.ShouldBe(["steps.find.pid"]);
        plan.Requirements.Capabilities.ShouldContain(StandardWorker.Capability);
        var filled = StepOutputSubstitution.SubstituteOutputs(step, [new("steps.find.pid", "4711")], StepOrigin.FromPlan(plan));
        filled.Command.Argv.ShouldBe(["kill", "-TERM", "4711"]);
        filled.Digest.ShouldNotBe(step.Digest);
    }

    /// <summary>The value may appear in code only because the input pattern of the included runbook restricts it.</summary>
    [Theory]
    [InlineData("4711", null)]
    [InlineData("1; reboot", "steps.find.text ... pid ... rb-kill ... [0-9]+")]
    [InlineData("", "steps.find.text ... pid ... rb-kill ... required")]
    public void ValidateArguments_OutputViolatesInputRules_ReturnsProblem(string outputValue, string? problem)
    {
        var plan = CompilePlan(RunbookHeader + FindStep + "  - {name: Use, use: rb-kill, with: {pid: '{{steps.find.text}}'}}\n");

        DeferredArgumentResolver.ValidateArguments(plan.Steps[1].Template!, [new("steps.find.text", outputValue)], default).ShouldMention(problem);
    }

    [Fact]
    public void Compile_OutputInIncludedCondition_DefersEvaluation()
    {
        var runbook = RunbookHeader + FindStep + "  - {name: Use, use: rb-kill, with: {pid: 1, days: '{{steps.find.pid}}'}}\n";
        var template = CompilePlan(runbook).Steps[2].Template.ShouldNotBeNull();

        template.When.ShouldBe("inputs.use1_days > 3");
        DeferredArgumentResolver.GetRequiredOutputs(template).ShouldBe(["steps.find.pid"]);
        DeferredArgumentResolver.GetConditionInputs(template, [new("steps.find.pid", "4")], out var problem).ShouldHaveSingleItem().Value.ShouldBe(4L);
        problem.ShouldBeNull();
        DeferredArgumentResolver.GetConditionInputs(template, [new("steps.find.pid", "x")], out problem).ShouldBeEmpty();
        problem.ShouldNotBeNull().ShouldContain("must be a whole number");
    }

    [Fact]
    public void Load_OutputsOfIncludedRunbook_AreReferencedByUseStepId()
    {
        var runbook = _catalog.StoreRunbook(RunbookHeader + """
              - {name: Use, id: stop, use: rb-kill, with: {pid: 7}}
              - name: Tell
                command: [echo, "was {{ steps.stop.process }}"]
                rollback: {command: [echo, "{{steps.stop.said}}"]}
                when: steps.stop.process != '' && inputs.signal == 'TERM'
              - {name: Again, use: rb-kill, with: {pid: "{{steps.stop.process}}"}}
            outputs: {last: "{{steps.stop.process}}"}
            """);

        runbook.Steps[0].StepId.ShouldBe("stop_end");
        runbook.Steps[2].Command.Argv.ShouldBe(["echo", "was {{steps.stop_end.ended}}"]);
        runbook.Steps[2].Rollback!.Command.Argv.ShouldBe(["echo", "{{steps.stop_end.said}}"]);
        runbook.Steps[2].When.ShouldBe("steps.stop_end.ended != '' && inputs.signal == 'TERM'");
        runbook.Outputs.ShouldBe([new RunbookOutput("last", "{{steps.stop_end.ended}}")]);
        CompilePlan(runbook).Steps[3].Command.Argv.ShouldBe(["kill", "-TERM", "steps.stop_end.ended"]);
    }

    /// <summary>Values are passed in and returned through an intermediate runbook.</summary>
    [Fact]
    public void Compile_NestedUses_PassesValuesInAndOut()
    {
        _catalog.StoreRunbook("""
            runbook_id: rb-between
            title: Between
            inputs: [{name: id}]
            steps: [{name: B, id: in, use: rb-kill, with: {pid: "{{inputs.id}}"}}]
            outputs: {done: "{{steps.in.process}}"}
            """);

        var plan = CompilePlan(RunbookHeader + FindStep + """
              - {name: Use, id: far, use: rb-between, with: {id: "{{steps.find.pid}}"}}
              - {name: Tell, command: [echo, "{{steps.far.done}}"]}
            """);

        plan.Steps[1].StepId.ShouldBe("far_in_end");
        var filled = StepOutputSubstitution.SubstituteOutputs(plan.Steps[1], [new("steps.find.pid", "12")], StepOrigin.FromPlan(plan));
        filled.Command.Argv.ShouldBe(["kill", "-TERM", "12"]);
        plan.Steps[3].Command.Argv.ShouldBe(["echo", "steps.far_in_end.ended"]);
    }

    [Theory]
    [InlineData("{name: U, use: rb-kill, with: {pid: 1, where: '{{steps.find.pid}}'}}", "steps[1].with.where", "the locked targets", "value_needed_before_start")]
    [InlineData("{name: U, use: rb-kill, with: {pid: '{{steps.find.pit}}'}}", "steps[1].with.pid", "no output pit. Did you mean pid?", null)]
    [InlineData("{name: U, id: find, use: rb-kill, with: {pid: 1}}", "steps[1].id", "Two steps have the id find.", null)]
    [InlineData("{name: U, id: u, use: rb-kill, with: {pid: 1}}\n  - {name: X, command: [echo, '{{steps.u.proces}}']}", "steps[2].command",
        "rb-kill does not return proces. Available outputs: process, said. Did you mean process?", "output_unknown")]
    [InlineData("{name: U, id: u, use: rb-kill, with: {pid: 1}}\n  - {name: X, command: [ls], when: steps.u.state == 'failed'}", "steps[2].when",
        "no state of its own", null)]
    [InlineData("{name: X, command: [echo, '{{steps.u.process}}']}\n  - {name: U, id: u, use: rb-kill, with: {pid: 1}}", "steps[1].command[1]",
        "No earlier step has the id u.", null)]
    [InlineData("{name: U, id: u, use: rb-kill, with: {pid: 1}}\n  - {name: X, command: [python3, -c, 'print({{steps.u.said}})']}", "steps[2].command[2]",
        "as code", null)]
    [InlineData("{name: X, command: [ls]}\noutputs: {a: '{{steps.find.pit}}'}", "outputs.a", "Did you mean pid?", null)]
    [InlineData("{name: X, command: [ls]}\noutputs: {state: '{{steps.find.pid}}'}", "outputs.state", "is reserved", null)]
    [InlineData("{name: X, command: [ls]}\noutputs: {a: 'x{{steps.find.pid}}'}", "outputs.a", "the output of one step", null)]
    [InlineData("{name: X, command: [ls]}\noutputs: {a b: '{{steps.find.pid}}'}", "outputs.a b", "letters, digits and underscores", null)]
    public void Load_InvalidOutputReference_ReportsLocation(string steps, string path, string message, string? code)
    {
        var problem = RunbookLoader.Load($"{RunbookHeader}{FindStep}  - {steps}\n", usableRunbooks: _catalog).Problems.ShouldHaveSingleItem();

        problem.Path.ShouldBe(path);
        problem.Message.ShouldContain(message);
        problem.Code.ShouldBe(code);
        problem.Line.ShouldBeGreaterThan(5);
    }

    [Fact]
    public void Load_GuideExample_IsValid()
    {
        var guide = File.ReadAllText(RepositoryPaths.GetPath("docs", "guides", "writing-runbooks.md")).Split("## Pass values")[1].Split("```yaml\n");

        _catalog.StoreRunbook(guide[1].Split("```")[0]);
        var runbook = _catalog.StoreRunbook(guide[2].Split("```")[0]);

        runbook.Steps[1].StepId.ShouldBe("free_delete");
    }

    private SessionPlan CompilePlan(string yaml) => CompilePlan(_catalog.StoreRunbook(yaml));

    private static SessionPlan CompilePlan(Runbook runbook) => PlanFixture.CompilePlan(new CompileRequest
    {
        Runbook = runbook,
        Version = 1,
        RunbookDigest = CanonicalRunbookSerializer.ComputeDigest(runbook),
        Profile = EnvironmentProfile.DevFlex,
        Policy = PolicyData.Default,
        InputsJson = ImmutableSortedDictionary<string, string>.Empty,
    });
}
