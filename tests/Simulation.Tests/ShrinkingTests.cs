namespace Cavra.Actors.Simulation;

public class ShrinkingTests
{
    /// <summary>A deliberately wrong check: it reports a session that is canceled after a failed write, which is harmless.</summary>
    private sealed class MistakenCheck
    {
        private bool _failedBefore;

        public string? Look(string who, string what)
        {
            if (who == "store" && what.Contains(": Before", StringComparison.Ordinal))
                _failedBefore = true;
            return
                _failedBefore && who.StartsWith("session", StringComparison.Ordinal) && what.Contains("session.cancelled", StringComparison.Ordinal)
                ? "cancelled after a failed write"
                : null;
        }
    }

    private static RunResult Run(int seed, RunScope scope) => SimulatedCluster.Run(seed, scope, new MistakenCheck().Look);

    [Fact]
    public void AFailure_BecomesSmall_AndStillFails_AlsoFromItsText()
    {
        var failed = Enumerable
            .Range(1, 200)
            .Select(seed => Run(seed, RunScope.Whole))
            .First(r => r.Failed && r.Struck.Length > 30 && r.Tickets.Length > 2);

        var (small, runs) = new Shrinking(Run, 400).Shrink(failed);

        runs.ShouldBeInRange(1, 400);
        small.Rule.ShouldBe(failed.Rule);
        small.Tickets.Length.ShouldBe(1);
        small.Workers.ShouldBeLessThanOrEqualTo(failed.Workers);
        small.Struck.Length.ShouldBeLessThan(10);
        small.Struck.Select(s => s.Strike.Fault).ShouldContain("StoreBefore");
        var again = Run(failed.Seed, RunScope.TryParse(small.Scope.ToString(), out _)!);
        again.Violations.ShouldBe(small.Violations);
        again.Timeline.ShouldBe(small.Timeline);
    }

    [Fact]
    public void AFailure_IsPrintedWithSeed_ShrunkHistory_AndTimeline()
    {
        var failed = Enumerable.Range(1, 200).Select(seed => Run(seed, RunScope.Whole)).First(r => r.Failed);
        using var text = new StringWriter();

        SweepReport.Failure(text, failed, new(Run, 200));

        text.ToString().ShouldContain($"seed {failed.Seed} FAILED: objection: cancelled after a failed write");
        text.ToString().ShouldContain("StoreBefore:");
        text.ToString().ShouldContain("session.cancelled");
        text.ToString().ShouldContain($"again: ./cavra simulate --seed {failed.Seed} --scope '");
    }

    [Fact]
    public void AllThatASeedHas_IsTheSeedsRun()
    {
        var whole = SimulatedCluster.Run(65);
        var named = SimulatedCluster.Run(65, new RunScope { Only = [.. whole.Struck.Select(s => s.Strike)], Tickets = [.. whole.Tickets] });

        named.Digest.ShouldBe(whole.Digest);
    }

    [Theory]
    [InlineData("tickets=x")]
    [InlineData("workers=0")]
    [InlineData("stretch=2")]
    [InlineData("only=Drop")]
    [InlineData("faults=weather")]
    [InlineData("sessions=1")]
    public void AScopeThatIsNone_IsRefusedInWords(string text)
    {
        RunScope.TryParse(text, out var problem).ShouldBeNull();
        problem.ShouldNotBeNull().ShouldContain(text);
    }
}
