using Cavra.Actors.Cli.Runs.Watching;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Tests.Runs;

/// <summary>Tests the live terminal view of a run in progress.</summary>
public sealed class LiveWatchTests
{
    [Fact]
    public void CreateAroundStep_MoreStepsThanLines_SummarizesHiddenSteps()
    {
        var steps = Enumerable.Range(1, 7000).Select(n => new WatchedStep
        {
            Number = n,
            Name = $"step {n}",
            Phase = "main",
            State = n == 3 ? "failed" : n < 500 ? "succeeded" : n == 500 ? "running" : "pending",
        }).ToList();

        var window = VisibleStepWindow.CreateAroundStep(steps, 500, 30);

        window.VisibleSteps.Select(s => s.Number).ShouldBe(Enumerable.Range(494, 20));
        window.PrecedingSummary.ShouldBe("1 failed, 492 succeeded");
        window.FollowingSummary.ShouldBe("6487 more");
        VisibleStepWindow.CreateAroundStep(steps, 7000, 30)
            .ShouldSatisfyAllConditions(w => w.VisibleSteps[^1].Number.ShouldBe(7000), w => w.FollowingSummary.ShouldBeEmpty());
        VisibleStepWindow.CreateAroundStep(steps[..20], 1, 30).VisibleSteps.Count.ShouldBe(20);
    }

    [Theory]
    [InlineData("web-3 cannot be reached", 30, "web-3 cannot be reached")]
    [InlineData("web-3 cannot be reached: 192.0.2.3:22: refused", 26, "web-3 cannot be reached:|192.0.2.3:22: refused")]
    [InlineData("aaaaaaaaaa bb", 4, "aaaa|aaaa|aa|bb")]
    [InlineData("日本語", 4, "日本|語")]
    [InlineData("", 4, "")]
    public void WrapLine_LongLine_BreaksBetweenWordsWithoutLosingText(string line, int width, string rows) =>
        string.Join('|', TerminalLineWrapper.WrapLine(line, width)).ShouldBe(rows);
}
