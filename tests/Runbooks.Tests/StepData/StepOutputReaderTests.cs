using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Tests.StepData;

public sealed class StepOutputReaderTests
{
    private const string Json = """{"items": [{"pid": 4711, "name": "a\/b", "on": true}], "a/b": {"~": "x"}}""";

    [Theory]
    [InlineData("  two words \n\n", null, null, "  two words ")]
    [InlineData(Json, "/items/0/pid", null, "4711")]
    [InlineData(Json, "/items/0/name", null, "a/b")]
    [InlineData(Json, "/a~1b/~0", null, "x")]
    [InlineData(Json, "/items/0", "\"pid\": ([0-9]+)", "4711")]
    [InlineData("pid=12 uid=5\npid=13", null, @"^pid=(\d+)", "12")]
    [InlineData("load 0.42", null, @"\d+\.\d+", "0.42")]
    public void ExtractValue_MatchingText_ReturnsValue(string text, string? json, string? pattern, string expected)
    {
        StepOutputReader.ExtractValue(new StepOutputRule("it", null, json, pattern), text, out var problem).ShouldBe(expected);

        problem.ShouldBeNull();
    }

    [Fact]
    public void List_WithATabInAnItem_IsRefused_UntilItHasTheAdvisedPattern()
    {
        const string Text = "a b.csv\tc.csv\r\nd.csv\n";
        var rule = new StepOutputRule("it", null, null, null) { IsList = true };

        StepOutputReader.ExtractCells(rule, ["a\tb"], out _).ShouldBeNull();
        StepOutputReader.ExtractValue(rule, Text, out var problem).ShouldBeNull();

        var split = StepOutputReader.ExtractValue(rule with { Pattern = problem!.Split('\'')[1] }, Text, out _);
        StepOutputReader.ParseList(split!).ShouldBe(["a b.csv", "c.csv", "d.csv"]);
    }

    [Theory]
    [InlineData("{}", "/items", null, "has no value at /items")]
    [InlineData("[1]", "/1", null, "has no value at /1")]
    [InlineData("not json", "/a", null, "not a JSON document")]
    [InlineData("pid=", null, @"pid=\d", "did not match")]
    [InlineData("a\0b", null, null, "NUL")]
    public void ExtractValue_MissingOrInvalidValue_ReturnsProblem(string text, string? json, string? pattern, string expectedText)
    {
        StepOutputReader.ExtractValue(new StepOutputRule("it", null, json, pattern), text, out var problem).ShouldBeNull();

        problem.ShouldNotBeNull().ShouldContain(expectedText);
    }

    [Fact]
    public void ExtractValue_ValueTooLong_ReturnsProblemInsteadOfTruncating()
    {
        StepOutputReader
            .ExtractValue(new StepOutputRule("it", null, null, null), new string('x', StepOutputReader.MaxLength + 1), out var problem)
            .ShouldBeNull();

        problem.ShouldNotBeNull().ShouldContain("4096");
    }
}
