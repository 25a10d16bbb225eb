using System.Text.RegularExpressions;

namespace Cavra.Actors.Contracts.Patterns;

public sealed class BoundedRegexTests
{
    [Fact]
    public void Search_ExponentialInput_ThrowsInsteadOfReportingNoMatch()
    {
        var regex = new BoundedRegex(@"\A(a|aa)+\z", limitMs: 50);
        var input = new string('a', 200) + "!";

        Should.Throw<RegexMatchTimeoutException>(() => regex.IsMatch(input));
        Should.Throw<RegexMatchTimeoutException>(() => regex.Matches(input));
    }

    [Fact]
    public void Replace_StalledDuringSearch_FinishesAndEvaluatesEachMatchOnce()
    {
        using var neverSet = new ManualResetEventSlim();
        var evaluated = new List<string>();

        var result = new BoundedRegex(@"\w+").Replace("one two three", match =>
        {
            // Like a stall, this passes time without using the processor.
            if (evaluated.Count == 0) neverSet.Wait(TimeSpan.FromMilliseconds(1200), TestContext.Current.CancellationToken);
            evaluated.Add(match.Value);
            return match.Value.ToUpperInvariant();
        });

        result.ShouldBe("ONE TWO THREE");
        evaluated.ShouldBe(["one", "two", "three"]);
    }

    [Fact]
    public void Search_NonBacktrackingOnLongOutput_FindsTheLastLine()
    {
        var output = string.Concat(Enumerable.Range(1, 90_000).Select(number => $"{number}\n"));
        var regex = new BoundedRegex("^90000$", RegexOptions.NonBacktracking | RegexOptions.Multiline);

        (regex.IsMatch(output), regex.Match(output).Success, regex.Matches(output).Count).ShouldBe((true, true, 1));
    }

    [Fact]
    public void Match_UsedOftenEnoughToBeCompiled_KeepsItsOptions()
    {
        var regex = new BoundedRegex("(?<word>[a-z]+)", RegexOptions.IgnoreCase | RegexOptions.RightToLeft);

        Enumerable.Range(0, 25_000).Select(_ => regex.Match("one TWO").Groups["word"].Value).Distinct().ShouldBe(["TWO"]);
    }
}
