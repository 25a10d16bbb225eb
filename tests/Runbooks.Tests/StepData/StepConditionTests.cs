using Cavra.Actors.Runbooks.StepData;

namespace Cavra.Actors.Runbooks.Tests.StepData;

public sealed class StepConditionTests
{
    private static readonly Dictionary<string, object> Inputs = new() { ["mode"] = "full", ["count"] = 3L, ["share"] = 0.5, ["force"] = true };

    private static readonly Dictionary<string, IReadOnlyDictionary<string, object>> Steps = new()
    {
        ["find"] = new Dictionary<string, object>
        {
            ["count"] = "12",
            ["text"] = new string('a', 4000) + "!",
            ["state"] = "succeeded",
            ["exit_code"] = 0L,
        },
    };

    [Theory]
    [InlineData("inputs.mode == 'full' && inputs.count > 2", true)]
    [InlineData("int(steps.find.count) > 20", false)]
    [InlineData("steps.find.state == \"succeeded\" && steps.find.exit_code == 0", true)]
    [InlineData("inputs.mode in ['full', 'quick']", true)]
    [InlineData("!inputs.force || inputs.share > 1", false)]
    [InlineData("steps.find.count.matches('^[0-9]+$')", true)]
    public void Evaluate_ValidCondition_ReturnsExpectedResult(string text, bool expected)
    {
        var condition = StepCondition.Parse(text, out var problem, out _).ShouldNotBeNull(problem);

        condition.Evaluate(Inputs, Steps, out _).ShouldBe(expected);
    }

    [Theory]
    [InlineData("inputs.mode == 'inputs.mode' && steps.find.pid != \"steps.find\"", "inputs.a_mode == 'inputs.mode' && steps.b_find.pid != \"steps.find\"")]
    [InlineData("inputs . mode=='\u00e9\ud83d\ude00'||int( steps.find.count )>1", "inputs . a_mode=='\u00e9\ud83d\ude00'||int( steps.b_find.count )>1")]
    [InlineData("inputs.files.exists(f, f == inputs.mode)", "inputs.a_files.exists(f, f == inputs.a_mode)")]
    [InlineData("inputs.mode.size() > 1 ? steps.find.state == 'succeeded' : !inputs.b", "inputs.a_mode.size() > 1 ? steps.b_find.state == 'succeeded' : !inputs.a_b")]
    public void RenameReferences_Condition_RenamesReferencesButNotStrings(string text, string renamed) =>
        StepCondition.RenameReferences(text, name => "a_" + name, (id, output) => ("b_" + id, output)).ShouldBe(renamed);

    /// <summary>In CEL, a name with a leading dot refers to the same variable.</summary>
    [Theory]
    [InlineData(".inputs.mode == 'full'", "inputs.mode")]
    [InlineData("true && .steps.find.count == '12'", "steps.find.count")]
    [InlineData("'a' in .inputs.files", "inputs.files")]
    public void Parse_NameWithLeadingDot_IsTreatedAsReference(string text, string name)
    {
        StepCondition.Parse(text, out _, out _)!.ReferencedNames.ShouldBe([name]);
        StepCondition.RenameReferences(text, input => "a_" + input, (id, output) => ("a_" + id, output)).ShouldContain("a_");
    }

    /// <summary>A condition that is false for any step outputs can be evaluated before the steps run.</summary>
    [Theory]
    [InlineData("(inputs.force == false) && (steps.find.count == '12')", false)]
    [InlineData("steps.find.count == '12' && inputs.mode == 'quick'", false)]
    [InlineData("inputs.force && steps.find.count == '12'", null)]
    [InlineData("has(steps.find.count)", null)]
    [InlineData("!has(steps.find.count) || false", null)]
    [InlineData("has(steps.find.count) && inputs.force", null)]
    [InlineData("steps.find.count in ['12']", null)]
    [InlineData("steps.find.state != 'failed'", null)]
    public void Evaluate_BeforeStepsRun_ReturnsResultOnlyIfOutputsAreIrrelevant(string text, bool? expected) =>
        StepCondition.Parse(text, out _, out _)!.Evaluate(Inputs, new Dictionary<string, IReadOnlyDictionary<string, object>>(), out _)
            .ShouldBe(expected);

    [Theory]
    [InlineData("inputs.mode ==", 15, "")]
    [InlineData("inputs.mode = 'full'", 13, "")]
    [InlineData("inputs.force # yes", 14, "#")]
    [InlineData("inputs.mode == 'full' and true", 23, "and")]
    [InlineData("inputs.a == '# =' & inputs.b", 19, "&&")]
    public void Parse_MalformedCondition_ReportsColumn(string text, int expectedColumn, string expectedText)
    {
        StepCondition.Parse(text, out var problem, out var column).ShouldBeNull();

        column.ShouldBe(expectedColumn);
        problem.ShouldContain(expectedText);
    }

    [Theory]
    [InlineData("int(inputs.mode) > 1")]
    [InlineData("inputs.mode")]
    [InlineData("steps.find.nothing == ''")]
    [InlineData("1 / (inputs.count - 3) > 0")]
    [InlineData("steps.find.text.matches('(?=a)')")]
    public void Evaluate_RuntimeError_ReturnsNullWithProblem(string text)
    {
        StepCondition.Parse(text, out _, out _)!.Evaluate(Inputs, Steps, out var problem).ShouldBeNull();

        problem.ShouldNotBeNullOrEmpty();
    }

    /// <summary>A backtracking regex engine would take exponential time on this pattern.</summary>
    [Fact]
    public void Evaluate_CatastrophicRegexOnStepOutput_TakesLinearTime() =>
        StepCondition.Parse("steps.find.text.matches('^(a+)+$')", out _, out _)!.Evaluate(Inputs, Steps, out _).ShouldBe(false);

    [Fact]
    public void Parse_TooManyNestedBracketsOrListOperations_ReturnsProblem()
    {
        StepCondition.Parse(new string('(', 500) + "true" + new string(')', 500), out var depthProblem, out _).ShouldBeNull();
        depthProblem.ShouldContain("brackets");
        StepCondition.Parse("[1].all(a, [1].all(b, [1].all(c, true)))", out var listProblem, out _).ShouldBeNull();
        listProblem.ShouldContain("list operations");
    }

    [Fact]
    public void ReferencedNames_Condition_ListsInputsAndOutputsRead() =>
        StepCondition
            .Parse("inputs.mode == 'steps.a.b' || steps.find.count == inputs.count + 'x'", out _, out _)!
            .ReferencedNames.ShouldBe(["inputs.count", "inputs.mode", "steps.find.count"]);
}
