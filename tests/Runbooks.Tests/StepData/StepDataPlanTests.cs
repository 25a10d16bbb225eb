using Cavra.Actors.Plans;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Tests.StepData;

public sealed class StepDataPlanTests
{
    private const string FindStep = """
        - name: Find
          id: find
          command: [pgrep, -n, web]
          outputs: [{name: pid, pattern: '\d+'}, {name: text}]
          confidence_score: 0.99
        """;

    /// <summary>A step output is treated as data in a command, like an input.</summary>
    [Fact]
    public void SubstituteOutputs_Argv_KeepsValueInOneArgument()
    {
        var plan = CompilePlan("- {name: Show, command: [echo, 'of {{steps.find.text}}', '{{inputs.mode}}']}");
        plan.Steps[1].Command.Argv.ShouldBe(["echo", "of steps.find.text", "full"]);

        var filled = StepOutputSubstitution.SubstituteOutputs(plan.Steps[1], [new("steps.find.text", "{{inputs.mode}}; id")], StepOrigin.FromPlan(plan));

        filled.Command.Argv.ShouldBe(["echo", "of {{inputs.mode}}; id", "full"]);
        filled.Digest.ShouldNotBe(plan.Steps[1].Digest);
        StepOutputSubstitution.SubstituteOutputs(filled, [new("steps.find.text", "steps.find.text")], StepOrigin.FromPlan(plan)).Digest.ShouldBe(plan.Steps[1].Digest);
    }

    [Fact]
    public void SubstituteOutputs_OutputInName_UpdatesNameButDigestUsesTemplate()
    {
        var plan = CompilePlan("- {name: 'End {{steps.find.pid}} ({{inputs.mode}})', command: [kill, '{{steps.find.pid}}']}");
        plan.Steps[1].Name.ShouldBe("End {{steps.find.pid}} (full)");

        var filled = StepOutputSubstitution.SubstituteOutputs(plan.Steps[1], [new("steps.find.pid", "4711")], StepOrigin.FromPlan(plan));

        filled.Name.ShouldBe("End 4711 (full)");
        StepOutputSubstitution.SubstituteOutputs(filled, [new("steps.find.pid", "4711")], StepOrigin.FromPlan(plan)).Digest.ShouldBe(filled.Digest);
        StepDigest.ComputeForStep(filled with { Name = "other" }, StepOrigin.FromPlan(plan)).ShouldBe(filled.Digest);
    }

    /// <summary>The step's command is known before the session starts, so it is approved like any other step.</summary>
    [Fact]
    public void Compile_RollbackUsesOwnStepOutput_DoesNotDependOnEarlierSteps()
    {
        var plan = CompilePlan("- {name: Make, id: make, command: [echo, x], outputs: [{name: id}], rollback: {command: [rm, -f, 'x-{{steps.make.id}}']}}");
        plan.Steps[1].Template!.DependsOnEarlierSteps.ShouldBeFalse();

        var filled = StepOutputSubstitution.SubstituteOutputs(plan.Steps[1], [new("steps.make.id", "7")], StepOrigin.FromPlan(plan));

        filled.Rollback!.Command.Argv.ShouldBe(["rm", "-f", "x-7"]);
        filled.RollbackDigest.ShouldNotBe(plan.Steps[1].RollbackDigest);
    }

    [Fact]
    public void SubstituteOutputs_Script_QuotesValue()
    {
        var plan = CompilePlan("- {name: Show, shell: true, command: 'echo {{steps.find.text}} {{inputs.mode}}'}");

        StepOutputSubstitution
            .SubstituteOutputs(plan.Steps[1], [new("steps.find.text", "'; id; '")], StepOrigin.FromPlan(plan))
            .Command.Argv[0]
            .ShouldContain("_text=''\\''; id; '\\'''\n");
    }

    [Fact]
    public void Compile_PerPhaseStepUsesEarlierOutput_GetsSeparateGate()
    {
        var plan = CompilePlan("- {name: Kill, command: [kill, '{{steps.find.pid}}'], critical: true}", ValidationMode.PerPhase);

        plan.Gates.ShouldContain(g => g.StepNumbers.SequenceEqual(ImmutableArray.Create(2)) && g.BeforeStep == 2 && !g.Automatic);
    }

    [Fact]
    public void Compile_ConditionOnInputsOnly_IsEvaluatedAtCompileTime()
    {
        var plan = CompilePlan(
            "- {name: Quick, when: inputs.mode == 'quick', command: [rm, -rf, /], critical: true}\n- {name: Full, when: inputs.mode == 'full', command: [echo, x]}"
        );

        plan.Steps[1].Omitted.ShouldNotBeNull().ShouldContain("inputs.mode == 'quick'");
        plan.Steps[2].Omitted.ShouldBeNull();
        plan.Steps[2].Template.ShouldBeNull();
        plan.Gates.ShouldNotContain(g => g.StepNumbers.Contains(2));
    }

    [Theory]
    [InlineData("when: inputs.mode ==, command: [ls]", "character 15")]
    [InlineData("when: steps.fnd.pid == '1', command: [ls]", "Did you mean find?")]
    [InlineData("when: inputs.node == '1', command: [ls]", "Did you mean mode?")]
    [InlineData("when: steps.find.pit == '1', command: [ls]", "Did you mean pid?")]
    [InlineData("command: [echo, '{{steps.later.x}}']", "No earlier step")]
    [InlineData("command: [echo, '{{steps.find.state}}']", "has no output state")]
    [InlineData("command: [ls], targets: ['host:{{steps.find.pid}}']", "only be used in commands")]
    [InlineData("command: [ls], outputs: [{name: x}]", "needs an id")]
    [InlineData("command: [ls], id: find", "Two steps")]
    [InlineData("command: [ls], id: b, outputs: [{name: exit_code}]", "is reserved")]
    [InlineData("command: [ls], id: b, hosts: [web-1], outputs: [{name: x, file: y}]", "read on the worker")]
    [InlineData("connector: http, command: [GET, 'https://{{steps.find.pid}}/x']", "must be known before the run starts")]
    [InlineData("connector: sql, command: ['postgresql://{{steps.find.pid}}/x', 'SELECT 1']", "must be known before the run starts")]
    [InlineData("command: [sh, -c, 'echo {{steps.find.text}} | sh']", "")]
    [InlineData("command: [sh, -c, 'echo {{inputs.where}} | sh']", "")]
    public void Load_InvalidOutputOrReference_ReportsProblem(string fields, string expectedText)
    {
        var problems = RunbookLoader.Load(CreateRunbookYaml($"- {{name: S, {fields}}}")).Problems;

        problems.ShouldNotBeEmpty();
        string.Join('\n', problems.Select(p => p.Message)).ShouldContain(expectedText);
    }

    /// <summary>The <c>pid</c> output can contain only digits, so it is allowed in code.</summary>
    [Fact]
    public void Load_OutputWithSafePattern_IsAllowedInCode() =>
        RunbookLoader.Load(CreateRunbookYaml("- {name: S, command: [sh, -c, 'kill {{steps.find.pid}}']}")).Problems.ShouldBeEmpty();

    /// <summary>An omitted step still shows its command, with reference names in place of unknown values.</summary>
    [Fact]
    public void Compile_OmittedStepUsesOutputs_ShowsReferenceNames() =>
        CompilePlan("- {name: Quick, when: inputs.mode == 'quick', command: [echo, '{{steps.find.text}}', '{{inputs.mode}}']}")
            .Steps[1]
            .Command.Argv.ShouldBe(["echo", "steps.find.text", "full"]);

    private static string CreateRunbookYaml(string steps) =>
        $"runbook_id: rb-data\ntitle: T\ninputs: [{{name: mode, default: full}}, {{name: where, type: hosts}}]\nsteps:\n{FindStep}\n{steps}\n";

    private static SessionPlan CompilePlan(string steps, ValidationMode? mode = null)
    {
        var runbook = RunbookSamples.LoadValid(CreateRunbookYaml(steps));
        return PlanFixture.CompilePlan(new CompileRequest
        {
            Runbook = runbook,
            Version = 1,
            RunbookDigest = CanonicalRunbookSerializer.ComputeDigest(runbook),
            Profile = EnvironmentProfile.DevFlex,
            Mode = mode,
            Policy = PolicyData.Default,
            InputsJson = ImmutableSortedDictionary<string, string>.Empty,
        });
    }
}
