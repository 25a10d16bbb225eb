namespace Cavra.Actors.Simulation;

/// <summary>A standby that stops receiving commits and is then promoted. The loss is recorded as the real storage layer records it.</summary>
internal sealed class SimulatedStandby(
    SimulationContext run, StoreFaultInjector faults, SimulatedStore store, SimulatedReminderStore reminders, SimulatedCavraServer server)
{
    private bool _isLagging;

    /// <summary>Returns an action that puts the table's current rows back.</summary>
    public static Action Capture<T>(ICollection<T> table)
    {
        var rows = table.ToList();
        return () =>
        {
            table.Clear();
            rows.ForEach(table.Add);
        };
    }

    public async Task LagAndTakeOverAsync()
    {
        if (_isLagging) return;
        _isLagging = true;
        run.AddTimelineEntry("standby", "stops receiving commits");
        var rewind = store.Capture() + reminders.Capture() + run.Grants?.Capture();
        await run.DelayAsync(run.NextFaultDuration(run.Plan.Failover, 0.1, 40));
        _isLagging = false;
        if (run.FaultsStopped) return;

        var witnessed = store.Sessions.ToDictionary(session => session.Id, session => session.LastSeq);
        run.AddTimelineEntry("standby", "promoted");
        var approvals = store.Approvals.ToList();
        rewind();
        run.GroundTruth.LostApprovals.AddRange(approvals.Except(store.Approvals));
        run.GroundTruth.RecordLostCommits(faults.Now);

        // If a server does not confirm its commits, any run may have lost some.
        var isExtentKnown = run.GetRandom("failovers").NextBool(0.7);
        foreach (var session in store.Sessions.Where(s => s.Row.IsActive && (!isExtentKnown || s.LastSeq < witnessed[s.Id])))
        {
            session.RestoreId = $"restore-{run.Elapsed.Ticks}";
            run.RecordSituation(CoverageSituation.CommitsLost);
        }

        faults.StartOutage(run.NextFaultDuration(run.Plan.Failover, 1, 15));
        server.ReloadGrains();
    }
}
