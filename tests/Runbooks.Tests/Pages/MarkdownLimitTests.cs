using Cavra.Actors.Runbooks.Pages;

namespace Cavra.Actors.Runbooks.Tests.Pages;

public sealed class MarkdownLimitTests
{
    [Theory]
    [InlineData("[a](")]
    [InlineData("[ (](")]
    [InlineData("[a]: b\n")]
    public void Paragraph_WithCountlessLinks_IsRejected(string text) => MarkdownRunbookParser.ParseBody(Repeat(text, 60_000)).ShouldBeNull();

    [Fact]
    public void LargeTableAndCode_AreRead()
    {
        var table = Repeat("| [web_1](https://example.org/web_1) | **eu** | `df -h` | some words about the host |\n", 700);

        MarkdownRunbookParser.ParseBody($"{table}\n```sh\n{Repeat("[a](", 40_000)}\n```\n").ShouldNotBeNull();
    }

    [Theory]
    [InlineData("msg=\"done\"", true)]
    [InlineData("./deploy.sh", false)]
    public void Line_WithManyQuotedFields_IsClassified(string end, bool isOutput) =>
        (ShellLineClassifier.Classify(Repeat("a=\"b\" ", 40) + end) == ShellLineKind.Output).ShouldBe(isOutput);

    [Fact]
    public void ContainerCommand_WithManyOptions_IsClassified()
    {
        MarkdownRunbookHeuristics.NeverExits($"docker exec {Repeat("-w ", 300)}").ShouldBeFalse();
        MarkdownRunbookHeuristics.NeverExits($"docker exec -i {Repeat("-e A=1 ", 40)}web tail -f log").ShouldBeTrue();
    }

    private static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));
}
