using System.Text.RegularExpressions;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Tests.Uses;

/// <summary>Tests that including a runbook with <c>use</c> produces the same plan as writing its steps inline.</summary>
public sealed partial class RunbookUseEquivalenceTests
{
    private static readonly string[] SampleValues = ["web-1", "a b", "$(id)", "`id`", "it's \"so\"", "line\nbreak", "-rf", "{{inputs.a}}", "{{", "}}", "\u00e9\ud83d\ude00;&|"];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 200)];

    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait("Tier", "Slow")]
    public void Compile_RandomRunbookIncludedOrInlined_ProducesSameSteps(int seed)
    {
#pragma warning disable CA5394 // The same seeds must make the same runbooks.
        var random = new Random(seed);
        var steps = Enumerable.Range(0, random.Next(1, 5)).Select(i => CreateRandomStepYaml(random, i)).ToList();
        var (a, b, c) = (SampleValues[random.Next(SampleValues.Length)], SampleValues[random.Next(SampleValues.Length)], random.Next(100));
#pragma warning restore CA5394
        var inner = $"inputs: [{{name: a, required: true}}, {{name: b, default: {ToJsonString(b)}}}, {{name: c, type: integer}}]\nsteps:\n{string.Concat(steps)}";
        var catalog = new FakeRunbookCatalog();
        catalog.StoreRunbook("runbook_id: rb-inner\ntitle: Inner\n" + inner);
        var outer = catalog.StoreRunbook("""
            runbook_id: rb-outer
            title: Outer
            inputs: [{name: given, required: true}, {name: c, type: integer}]
            steps: [{name: Use, use: rb-inner, with: {a: "{{inputs.given}}", c: "{{inputs.c}}"}}]
            """);
        var inlined = RunbookSamples.LoadValid("runbook_id: rb-outer\ntitle: Outer\n" + inner);

        var includedPlan = CompilePlan(outer, ("given", a), ("c", $"{c}"));
        var inlinedPlan = CompilePlan(inlined, ("a", a), ("c", $"{c}"));

        includedPlan.Steps.Select(DescribeStep).ShouldBe(inlinedPlan.Steps.Select(DescribeStep));
    }

    /// <summary>
    /// Describes what the step runs and its policy decision. Scripts hold values in variables whose names differ by a prefix, so the prefix
    /// is removed.
    /// </summary>
    private static string DescribeStep(PlannedStep step) => string.Join('\n',
    [
        .. step.Command.Argv.Select(RemoveUsePrefix), .. step.Rollback?.Command.Argv.Select(RemoveUsePrefix) ?? [], .. step.Targets,
        .. step.Template?.Needs.Select(RemoveUsePrefix) ?? [], RemoveUsePrefix(step.Template?.When ?? ""),
        $"{step.Omitted is null} {step.OnFailure} {step.MaxRetries} {step.Decision.Verdict} {step.Critical} {step.TimeoutSeconds}",
    ]);

    private static string RemoveUsePrefix(string text) => UsePrefixRegex().Replace(text, "");

    private static SessionPlan CompilePlan(Runbook runbook, params (string Name, string Value)[] inputs)
    {
        var compiled = PlanCompiler.Compile(new CompileRequest
        {
            Runbook = runbook,
            Version = 1,
            RunbookDigest = CanonicalRunbookSerializer.ComputeDigest(runbook),
            Profile = EnvironmentProfile.DevFlex,
            Policy = PolicyData.Default,
            InputsJson = inputs.ToImmutableSortedDictionary(i => i.Name, i => ToJsonString(i.Value)),
        });
        return compiled.Plan.ShouldNotBeNull(string.Join(' ', compiled.Problems.Select(p => p.Detail)));
    }

    private static string CreateRandomStepYaml(Random random, int number)
    {
#pragma warning disable CA5394 // The same seeds must make the same runbooks.
        string PickRandomTemplate() => random.Next(4) switch { 0 when number > 0 => $"{{{{steps.s{random.Next(number)}.out}}}}", 1 => "{{inputs.b}}", 2 => "{{ inputs.c }}", _ => "{{inputs.a}}" };
        var command = random.Next(3) switch
        {
            0 => $"    command: [echo, \"{PickRandomTemplate()}\", \"x{PickRandomTemplate()}y{PickRandomTemplate()}\", \"{{{{.Names}}}}\"]\n",
            1 => $"    shell: true\n    command: |\n      echo {PickRandomTemplate()} \"in {PickRandomTemplate()}\" 'inputs.a'\n      test -n {PickRandomTemplate()}\n",
            _ => $"    command: [printf, \"%s\", \"{PickRandomTemplate()}\"]\n    rollback: {{command: [echo, \"{PickRandomTemplate()}\"]}}\n    targets: [\"t:{{{{inputs.c}}}}\"]\n",
        };
        var when = random.Next(4) switch
        {
            0 => "    when: inputs.c > 50\n",
            1 when number > 0 => $"    when: steps.s{random.Next(number)}.out != inputs.a\n",
            _ => "",
        };
        var flags = random.Next(2) == 0 ? "    critical: true\n    timeout: 7m\n" : "";
#pragma warning restore CA5394
        return $"  - name: Step {number}\n    id: s{number}\n    outputs: [{{name: out}}]\n{command}{when}{flags}";
    }

    private static string ToJsonString(string text) => System.Text.Json.JsonSerializer.Serialize(text);

    [GeneratedRegex("use1_", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex UsePrefixRegex();
}
