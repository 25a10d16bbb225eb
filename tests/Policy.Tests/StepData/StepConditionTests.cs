using Cavra.Actors.Runbooks.StepData;

namespace Cavra.Actors.StepData;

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
    public void Condition_Decided_HoldsOrNot(string text, bool holds)
    {
        var condition = StepCondition.Parse(text, out var problem, out _).ShouldNotBeNull(problem);

        condition.Evaluate(Inputs, Steps, out _).ShouldBe(holds);
    }

    [Theory]
    [InlineData("inputs.mode == 'inputs.mode' && steps.find.pid != \"steps.find\"", "inputs.a_mode == 'inputs.mode' && steps.b_find.pid != \"steps.find\"")]
    [InlineData("inputs . mode=='\u00e9\ud83d\ude00'||int( steps.find.count )>1", "inputs . a_mode=='\u00e9\ud83d\ude00'||int( steps.b_find.count )>1")]
    [InlineData("inputs.files.exists(f, f == inputs.mode)", "inputs.a_files.exists(f, f == inputs.a_mode)")]
    [InlineData("inputs.mode.size() > 1 ? steps.find.state == 'succeeded' : !inputs.b", "inputs.a_mode.size() > 1 ? steps.b_find.state == 'succeeded' : !inputs.a_b")]
    public void Names_OfACondition_AreChangedWhereTheyAreNames(string text, string renamed) =>
        StepCondition.RenameReferences(text, name => "a_" + name, (id, output) => ("b_" + id, output)).ShouldBe(renamed);

    /// <summary>In CEL, a name with a leading dot refers to the same variable.</summary>
    [Theory]
    [InlineData(".inputs.mode == 'full'", "inputs.mode")]
    [InlineData("true && .steps.find.count == '12'", "steps.find.count")]
    [InlineData("'a' in .inputs.files", "inputs.files")]
    public void Name_WithADotInFront_IsTheName(string text, string name)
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
    public void Condition_BeforeAnyStepHasRun_IsDecidedOnlyWhenStepsCannotMatter(string text, bool? holds) =>
        StepCondition.Parse(text, out _, out _)!.Evaluate(Inputs, new Dictionary<string, IReadOnlyDictionary<string, object>>(), out _)
            .ShouldBe(holds);

    [Theory]
    [InlineData("inputs.mode ==", 15, "")]
    [InlineData("inputs.mode = 'full'", 13, "")]
    [InlineData("inputs.force # yes", 14, "#")]
    [InlineData("inputs.mode == 'full' and true", 23, "and")]
    [InlineData("inputs.a == '# =' & inputs.b", 19, "&&")]
    public void Condition_Malformed_SaysWhere(string text, int at, string says)
    {
        StepCondition.Parse(text, out var problem, out var column).ShouldBeNull();

        column.ShouldBe(at);
        problem.ShouldContain(says);
    }

    [Theory]
    [InlineData("int(inputs.mode) > 1")]
    [InlineData("inputs.mode")]
    [InlineData("steps.find.nothing == ''")]
    [InlineData("1 / (inputs.count - 3) > 0")]
    [InlineData("steps.find.text.matches('(?=a)')")]
    public void Condition_ThatCannotBeDecided_SaysWhy(string text)
    {
        StepCondition.Parse(text, out _, out _)!.Evaluate(Inputs, Steps, out var problem).ShouldBeNull();

        problem.ShouldNotBeNullOrEmpty();
    }

    /// <summary>A backtracking regex engine would take exponential time on this pattern.</summary>
    [Fact]
    public void Pattern_OverWhatAStepPrinted_TakesLinearTime() =>
        StepCondition.Parse("steps.find.text.matches('^(a+)+$')", out _, out _)!.Evaluate(Inputs, Steps, out _).ShouldBe(false);

    [Fact]
    public void Condition_TooDeepOrThroughManyLists_IsRefused()
    {
        StepCondition.Parse(new string('(', 500) + "true" + new string(')', 500), out var deep, out _).ShouldBeNull();
        deep.ShouldContain("brackets");
        StepCondition.Parse("[1].all(a, [1].all(b, [1].all(c, true)))", out var lists, out _).ShouldBeNull();
        lists.ShouldContain("list operations");
    }

    [Fact]
    public void Names_OfACondition_AreWhatItReads() =>
        StepCondition
            .Parse("inputs.mode == 'steps.a.b' || steps.find.count == inputs.count + 'x'", out _, out _)!
            .ReferencedNames.ShouldBe(["inputs.count", "inputs.mode", "steps.find.count"]);
}
