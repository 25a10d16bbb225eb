using Cavra.Actors.Journal;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Simulation;

/// <summary>Injects delays, failures and outages into store reads and writes during the fault period.</summary>
internal sealed class StoreWeather(RunContext run)
{
    private static readonly TimeSpan Usual = TimeSpan.FromMilliseconds(1);
    private DateTimeOffset _outageUntil;

    /// <summary>The callback that kills the server. Set by the cluster.</summary>
    public Action CrashHost { get; set; } = static () => { };

    public bool IsDown => !run.Calm && run.Time.GetUtcNow() < _outageUntil;

    public void Outage(TimeSpan length)
    {
        run.Note("store", $"outage for {length.TotalSeconds:0.0} s");
        var now = run.Time.GetUtcNow();
        _outageUntil = now + length;
        run.Sight.StoreIsAway(now, _outageUntil);
    }

    /// <summary>
    /// Performs a read. During an outage it throws only once, here, because exceptions dominate the cost of simulating an outage.
    /// </summary>
    public async Task<T> Read<T>(Func<T> read)
    {
        await Delay();
        return IsDown ? throw new StoreUnavailableException() : read();
    }

    public async ValueTask<AppendOutcome> Write(string what, Func<AppendOutcome> write)
    {
        await Delay();
        if (IsDown) return AppendOutcome.Unavailable;
        var fault = Draw();
        if (fault is { } instead && instead != Fault.After && instead != Fault.Crash)
        {
            run.Note("store", $"{what}: {instead}");
            run.Reach(
                instead switch
                {
                    Fault.Before => Situation.CommitNotDone,
                    Fault.Conflict => Situation.Conflict,
                    _ => Situation.StoreOverloaded,
                }
            );
            return instead switch
            {
                Fault.Before => AppendOutcome.Unavailable,
                Fault.Conflict => AppendOutcome.Conflict,
                _ => AppendOutcome.Overloaded,
            };
        }

        var outcome = write();
        run.Note("store", $"{what}: {outcome}{(fault is { } then ? $", {then}" : "")}");
        if (outcome == AppendOutcome.Conflict) run.Reach(Situation.Conflict);
        if (outcome != AppendOutcome.Committed || fault is null) return outcome;
        run.Reach(fault == Fault.Crash ? Situation.CrashAtCommit : Situation.CommitUnknown);
        if (fault != Fault.Crash) return AppendOutcome.Unavailable;
        run.Outside(CrashHost);
        await new TaskCompletionSource().Task;
        return AppendOutcome.Unavailable;
    }

    /// <summary>
    /// Counts a store request and reports a violation if requests arrive in a busy loop. Every request must call this method.
    /// </summary>
    public void Asked()
    {
        if (run.Sight.AskedTooOften(run.Time.GetUtcNow())) run.Violated("storm", "the store is asked in a loop without a pause");
    }

    private Task Delay()
    {
        Asked();
        var wait = run.Strikes(run.Plan.StoreSlow) ? run.Lasts(run.Plan.StoreSlow, 0.05, 8) : Usual;
        return run.Pause(wait);
    }

    private Fault? Draw()
    {
        if (run.Calm) return null;
        if (run.Strikes(run.Plan.StoreBefore)) return Fault.Before;
        if (run.Strikes(run.Plan.StoreConflict)) return Fault.Conflict;
        if (run.Strikes(run.Plan.StoreOverloaded)) return Fault.Overloaded;
        if (run.Strikes(run.Plan.CrashAtCommit)) return Fault.Crash;
        return run.Strikes(run.Plan.StoreAfter) ? Fault.After : null;
    }

    private enum Fault
    {
        Before,
        After,
        Conflict,
        Overloaded,
        Crash,
    }
}
