namespace Cavra.Actors.Simulation;

public class ShrinkingTests
{
    /// <summary>A deliberately wrong check: it reports a session that is canceled after a failed write, which is harmless.</summary>
    private sealed class FalsePositiveCheck
    {
        private bool _hasWriteFailed;

        public string? CheckTraceEntry(string source, string message)
        {
            if (source == "store" && message.Contains(": Before", StringComparison.Ordinal))
                _hasWriteFailed = true;
            return
                _hasWriteFailed && source.StartsWith("session", StringComparison.Ordinal) && message.Contains("session.cancelled", StringComparison.Ordinal)
                ? "cancelled after a failed write"
                : null;
        }
    }

    private static SimulationResult SimulateWithFalsePositive(int seed, SimulationScope scope) =>
        SimulatedCluster.RunSeed(seed, scope, new FalsePositiveCheck().CheckTraceEntry);

    [Fact]
    public void Shrink_FailingSeed_ReturnsSmallReproducibleFailure()
    {
        var failed = Enumerable
            .Range(1, 200)
            .Select(seed => SimulateWithFalsePositive(seed, SimulationScope.Full))
            .First(r => r.Failed && r.InjectedFaults.Length > 30 && r.Tickets.Length > 2);

        var (shrunk, attemptCount) = new FailureShrinker(SimulateWithFalsePositive, 400).Shrink(failed);

        attemptCount.ShouldBeInRange(1, 400);
        shrunk.FirstViolatedRule.ShouldBe(failed.FirstViolatedRule);
        shrunk.Tickets.Length.ShouldBe(1);
        shrunk.Workers.ShouldBeLessThanOrEqualTo(failed.Workers);
        shrunk.InjectedFaults.Length.ShouldBeLessThan(10);
        shrunk.InjectedFaults.Select(s => s.Strike.Fault).ShouldContain("StoreBefore");
        var replayed = SimulateWithFalsePositive(failed.Seed, SimulationScope.TryParse(shrunk.Scope.ToString(), out _)!);
        replayed.Violations.ShouldBe(shrunk.Violations);
        replayed.Timeline.ShouldBe(shrunk.Timeline);
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public void FailureReport_FailingSeed_PrintsSeedShrunkHistoryAndTimeline()
    {
        var failed = Enumerable.Range(1, 200).Select(seed => SimulateWithFalsePositive(seed, SimulationScope.Full)).First(r => r.Failed);
        using var text = new StringWriter();

        SimulationReportPrinter.PrintShrunkFailure(text, failed, new(SimulateWithFalsePositive, 200));

        text.ToString().ShouldContain($"seed {failed.Seed} FAILED: objection: cancelled after a failed write");
        text.ToString().ShouldContain("StoreBefore:");
        text.ToString().ShouldContain("session.cancelled");
        text.ToString().ShouldContain($"again: ./cavra simulate --seed {failed.Seed} --scope '");
    }

    [Fact]
    public void Simulate_ScopeListsAllFaultsAndTickets_MatchesUnscopedTrace()
    {
        var unscoped = SimulatedCluster.RunSeed(65);
        var scoped = SimulatedCluster.RunSeed(
            65, new SimulationScope { Only = [.. unscoped.InjectedFaults.Select(s => s.Strike)], Tickets = [.. unscoped.Tickets] });

        scoped.Digest.ShouldBe(unscoped.Digest);
    }

    [Theory]
    [InlineData("tickets=x")]
    [InlineData("workers=0")]
    [InlineData("stretch=2")]
    [InlineData("only=Drop")]
    [InlineData("faults=weather")]
    [InlineData("sessions=1")]
    public void TryParse_InvalidScope_ReturnsProblem(string text)
    {
        SimulationScope.TryParse(text, out var problem).ShouldBeNull();
        problem.ShouldNotBeNull().ShouldContain(text);
    }
}
