using System.Collections.Frozen;

namespace Cavra.Actors.Simulation;

/// <summary>
/// Minimizes a failing run while the same rule is still violated: fewer tickets, workers, faults and user actions, shorter faults and an
/// earlier end of faults. The search is greedy and repeats until nothing shrinks. Each attempt is a full simulation.
/// </summary>
internal sealed class Shrinking(Func<int, RunScope, RunResult> run, int mostRuns)
{
    private RunResult _best = null!;
    private int _runs;

    /// <summary>
    /// Returns the smallest run found that violates the same rule as <paramref name="failed"/>, and the number of runs that the search
    /// took.
    /// </summary>
    public (RunResult Smallest, int Runs) Shrink(RunResult failed)
    {
        _best = failed;
        _runs = 0;
        for (var before = long.MaxValue; Size(_best) < before && _runs < mostRuns;)
        {
            before = Size(_best);
            FewerTickets();
            FewerWorkers();
            EarlierCalm();
            FewerKinds();
            FewerStrikes();
            Shorter();
        }

        return (_best, _runs);
    }

    /// <summary>Returns the weighted size that shrinking minimizes.</summary>
    private static long Size(RunResult result) =>
        (result.Tickets.Length * 1000L)
        + (result.Workers * 1000L)
        + (result.Struck.Length * 100L)
        + (long)(result.Scope.Stretch * 50)
        + (long)result.CalmAfter.TotalSeconds;

    private bool Try(RunScope scope)
    {
        if (_runs >= mostRuns) return false;
        _runs++;
        var result = run(_best.Seed, scope);
        if (result.Rule != _best.Rule) return false;
        _best = result;
        return true;
    }

    private void FewerTickets()
    {
        // First try each ticket alone, then try removing each ticket.
        foreach (var number in _best.Tickets)
            if (_best.Tickets.Length > 1 && Try(_best.Scope with { Tickets = [number] })) return;
        foreach (var number in _best.Tickets)
            if (_best.Tickets.Length > 1) Try(_best.Scope with { Tickets = _best.Tickets.Remove(number).ToFrozenSet() });
    }

    private void FewerWorkers()
    {
        for (var count = 1; count < _best.Workers; count++)
            if (Try(_best.Scope with { Workers = count })) return;
    }

    private void EarlierCalm()
    {
        if (_best.Struck.Length > 0)
        {
            var last = TimeSpan.FromSeconds(Math.Ceiling(_best.Struck[^1].At.TotalSeconds));
            if (last < _best.CalmAfter) Try(_best.Scope with { CalmAfter = last });
        }

        while (
            _best.CalmAfter > TimeSpan.FromSeconds(2)
            && Try(_best.Scope with { CalmAfter = TimeSpan.FromSeconds(Math.Floor(_best.CalmAfter.TotalSeconds / 2)) })
        ) { }
    }

    private void FewerKinds()
    {
        foreach (var kind in _best.Struck.Select(s => s.Strike.Fault).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToArray())
            if (_best.Struck.Any(s => s.Strike.Fault == kind)) Without(_best.Struck.Select(s => s.Strike).Where(s => s.Fault == kind));
    }

    /// <summary>Tries removing faults in chronological blocks: halves, then quarters, down to single faults.</summary>
    private void FewerStrikes()
    {
        for (var length = Math.Max(1, _best.Struck.Length / 2); ; length /= 2)
        {
            for (var from = 0; from < _best.Struck.Length;)
                if (!Without(_best.Struck.Skip(from).Take(length).Select(s => s.Strike))) from += length;
            if (length <= 1 || _runs >= mostRuns) return;
        }
    }

    private bool Without(IEnumerable<Strike> left)
    {
        var struck = _best.Struck.Select(s => s.Strike).ToImmutableHashSet();
        return Try(_best.Scope with { Only = struck.Except(left).ToFrozenSet() });
    }

    private void Shorter()
    {
        while (_best.Struck.Length > 0 && _best.Scope.Stretch > 0.05 && Try(_best.Scope with { Stretch = _best.Scope.Stretch / 2 })) { }
    }
}
