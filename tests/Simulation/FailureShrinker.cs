using System.Collections.Frozen;

namespace Cavra.Actors.Simulation;

/// <summary>
/// Minimizes a failing run while the same rule is still violated: fewer tickets, workers, faults and user actions, shorter faults and an
/// earlier end of faults. The search is greedy and repeats until nothing shrinks. Each attempt is a full simulation.
/// </summary>
internal sealed class FailureShrinker(Func<int, SimulationScope, SimulationResult> simulate, int maxRuns)
{
    private SimulationResult _best = null!;
    private int _runs;

    /// <summary>
    /// Returns the smallest run found that violates the same rule as <paramref name="failed"/>, and the number of runs that the search
    /// took.
    /// </summary>
    public (SimulationResult Smallest, int Runs) Shrink(SimulationResult failed)
    {
        _best = failed;
        _runs = 0;
        for (var before = long.MaxValue; ComputeSize(_best) < before && _runs < maxRuns;)
        {
            before = ComputeSize(_best);
            ReduceTickets();
            ReduceWorkers();
            ShortenFaultPeriod();
            ReduceFaultKinds();
            ReduceFaultOccurrences();
            ShortenFaultDurations();
        }

        return (_best, _runs);
    }

    /// <summary>Returns the weighted size that shrinking minimizes.</summary>
    private static long ComputeSize(SimulationResult result) =>
        (result.Tickets.Length * 1000L)
        + (result.Workers * 1000L)
        + (result.InjectedFaults.Length * 100L)
        + (long)(result.Scope.Stretch * 50)
        + (long)result.CalmAfter.TotalSeconds;

    private bool TryShrinkTo(SimulationScope scope)
    {
        if (_runs >= maxRuns) return false;
        _runs++;
        var result = simulate(_best.Seed, scope);
        if (result.FirstViolatedRule != _best.FirstViolatedRule) return false;
        _best = result;
        return true;
    }

    private void ReduceTickets()
    {
        // First try each ticket alone, then try removing each ticket.
        foreach (var number in _best.Tickets)
            if (_best.Tickets.Length > 1 && TryShrinkTo(_best.Scope with { Tickets = [number] })) return;
        foreach (var number in _best.Tickets)
            if (_best.Tickets.Length > 1) TryShrinkTo(_best.Scope with { Tickets = _best.Tickets.Remove(number).ToFrozenSet() });
    }

    private void ReduceWorkers()
    {
        for (var count = 1; count < _best.Workers; count++)
            if (TryShrinkTo(_best.Scope with { Workers = count })) return;
    }

    private void ShortenFaultPeriod()
    {
        if (_best.InjectedFaults.Length > 0)
        {
            var last = TimeSpan.FromSeconds(Math.Ceiling(_best.InjectedFaults[^1].At.TotalSeconds));
            if (last < _best.CalmAfter) TryShrinkTo(_best.Scope with { CalmAfter = last });
        }

        while (
            _best.CalmAfter > TimeSpan.FromSeconds(2)
            && TryShrinkTo(_best.Scope with { CalmAfter = TimeSpan.FromSeconds(Math.Floor(_best.CalmAfter.TotalSeconds / 2)) })
        ) { }
    }

    private void ReduceFaultKinds()
    {
        foreach (var kind in _best.InjectedFaults.Select(s => s.Strike.Fault).Distinct(StringComparer.Ordinal)
            .Order(StringComparer.Ordinal).ToArray())
            if (_best.InjectedFaults.Any(s => s.Strike.Fault == kind))
                TryRemoveFaults(_best.InjectedFaults.Select(s => s.Strike).Where(s => s.Fault == kind));
    }

    /// <summary>Tries removing faults in chronological blocks: halves, then quarters, down to single faults.</summary>
    private void ReduceFaultOccurrences()
    {
        for (var length = Math.Max(1, _best.InjectedFaults.Length / 2); ; length /= 2)
        {
            for (var from = 0; from < _best.InjectedFaults.Length;)
                if (!TryRemoveFaults(_best.InjectedFaults.Skip(from).Take(length).Select(s => s.Strike))) from += length;
            if (length <= 1 || _runs >= maxRuns) return;
        }
    }

    private bool TryRemoveFaults(IEnumerable<FaultOccurrence> removed)
    {
        var injected = _best.InjectedFaults.Select(s => s.Strike).ToImmutableHashSet();
        return TryShrinkTo(_best.Scope with { Only = injected.Except(removed).ToFrozenSet() });
    }

    private void ShortenFaultDurations()
    {
        while (_best.InjectedFaults.Length > 0 && _best.Scope.Stretch > 0.05
            && TryShrinkTo(_best.Scope with { Stretch = _best.Scope.Stretch / 2 })) { }
    }
}
