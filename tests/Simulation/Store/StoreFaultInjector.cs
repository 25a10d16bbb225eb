using Cavra.Actors.Journal;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Simulation;

/// <summary>Injects delays, failures and outages into store reads and writes during the fault period.</summary>
internal sealed class StoreFaultInjector(SimulationContext run)
{
    private static readonly TimeSpan NormalLatency = TimeSpan.FromMilliseconds(1);
    private DateTimeOffset _outageUntil;
    private DateTimeOffset _overloadUntil;

    /// <summary>The callback that kills the server. Set by the cluster.</summary>
    public Action CrashServer { get; set; } = static () => { };

    public DateTimeOffset Now => run.Time.GetUtcNow();

    public bool IsDown => !run.FaultsStopped && run.Time.GetUtcNow() < _outageUntil;

    private bool IsOverloaded => !run.FaultsStopped && Now < _overloadUntil;

    public void StartOverload(TimeSpan duration)
    {
        run.AddTimelineEntry("store", $"overloaded for {duration.TotalSeconds:0.0} s");
        run.RecordSituation(CoverageSituation.SustainedOverload);
        _overloadUntil = Now + duration;
        RecordUnhealthyPeriod();
    }

    public void StartOutage(TimeSpan duration)
    {
        run.AddTimelineEntry("store", $"outage for {duration.TotalSeconds:0.0} s");
        _outageUntil = Now + duration;
        RecordUnhealthyPeriod();
    }

    /// <summary>
    /// Performs a read. During an outage it throws only once, here, because exceptions dominate the cost of simulating an outage.
    /// </summary>
    public async Task<T> ExecuteReadAsync<T>(Func<T> read)
    {
        await SimulateLatencyAsync();
        return IsDown ? throw new StoreUnavailableException() : read();
    }

    public async ValueTask<AppendOutcome> ExecuteWriteAsync(string description, Func<AppendOutcome> write)
    {
        await SimulateLatencyAsync();
        if (IsDown) return AppendOutcome.Unavailable;
        var fault = PickWriteFault();
        if (fault is { } injected && injected != StoreWriteFault.After && injected != StoreWriteFault.Crash)
        {
            run.AddTimelineEntry("store", $"{description}: {injected}");
            run.RecordSituation(
                injected switch
                {
                    StoreWriteFault.Before => CoverageSituation.CommitNotDone,
                    StoreWriteFault.Conflict => CoverageSituation.Conflict,
                    _ => CoverageSituation.StoreOverloaded,
                }
            );
            return injected switch
            {
                StoreWriteFault.Before => AppendOutcome.Unavailable,
                StoreWriteFault.Conflict => AppendOutcome.Conflict,
                _ => AppendOutcome.Overloaded,
            };
        }

        var outcome = write();
        run.AddTimelineEntry("store", $"{description}: {outcome}{(fault is { } lateFault ? $", {lateFault}" : "")}");
        if (outcome == AppendOutcome.Conflict) run.RecordSituation(CoverageSituation.Conflict);
        if (outcome != AppendOutcome.Committed || fault is null) return outcome;
        run.RecordSituation(fault == StoreWriteFault.Crash ? CoverageSituation.CrashAtCommit : CoverageSituation.CommitUnknown);
        if (fault != StoreWriteFault.Crash) return AppendOutcome.Unavailable;
        run.PostOutsideTurn(CrashServer);
        await new TaskCompletionSource().Task;
        return AppendOutcome.Unavailable;
    }

    /// <summary>
    /// Counts a store request and reports a violation if requests arrive in a busy loop. Every request must call this method.
    /// </summary>
    public void RecordRequest()
    {
        if (run.GroundTruth.CountRequestAndDetectBusyLoop(run.Time.GetUtcNow())) run.ReportViolation("storm", "the store is asked in a loop without a pause");
    }

    private void RecordUnhealthyPeriod() => run.GroundTruth.RecordStoreOutage(Now, _outageUntil > _overloadUntil ? _outageUntil : _overloadUntil);

    private Task SimulateLatencyAsync()
    {
        RecordRequest();
        if (IsOverloaded) return run.DelayAsync(run.GetRandom("overloads").NextSeconds(0.1, 4));
        var wait = run.ShouldInjectFault(run.Plan.StoreSlow) ? run.NextFaultDuration(run.Plan.StoreSlow, 0.05, 8) : NormalLatency;
        return run.DelayAsync(wait);
    }

    private StoreWriteFault? PickWriteFault()
    {
        if (run.FaultsStopped) return null;
        if (IsOverloaded && run.GetRandom("overloads").NextBool(0.7)) return StoreWriteFault.Overloaded;
        if (run.ShouldInjectFault(run.Plan.StoreBefore)) return StoreWriteFault.Before;
        if (run.ShouldInjectFault(run.Plan.StoreConflict)) return StoreWriteFault.Conflict;
        if (run.ShouldInjectFault(run.Plan.StoreOverloaded)) return StoreWriteFault.Overloaded;
        if (run.ShouldInjectFault(run.Plan.CrashAtCommit)) return StoreWriteFault.Crash;
        return run.ShouldInjectFault(run.Plan.StoreAfter) ? StoreWriteFault.After : null;
    }

    private enum StoreWriteFault
    {
        Before,
        After,
        Conflict,
        Overloaded,
        Crash,
    }
}
