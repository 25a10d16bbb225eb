using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Simulation;

/// <summary>Turns worker orchestration off, backs out every active session, and turns orchestration on again (F05).</summary>
internal sealed class SimulatedAdmin(SimulationContext run, SimulatedCavraServer server, SimulatedStore store)
{
    private static readonly Actor Adam = new() { Subject = "adam", Tenant = new("demo"), Roles = ["admin"] };
    private bool _busy;

    public async Task BackOutAllSessionsAsync()
    {
        if (_busy) return;
        _busy = true;
        await SetOrchestrationFlagAsync(false);
        foreach (var session in store.Sessions.Where(s => s.Row.IsActive).ToArray()) await BackOutSessionAsync(session);
        await run.DelayAsync(run.NextFaultDuration(run.Plan.Backout, 1, 20));
        await SetOrchestrationFlagAsync(true);
        _busy = false;
    }

    /// <summary>Checks that the feature flag has the same value in memory and in the store.</summary>
    public async Task CheckFlagMatchesStoreAsync()
    {
        var stored = store.FindFlag(FeatureFlagNames.WorkerOrchestration)?.Enabled ?? true;
        if (await server.Grains.GetGrain<IFeatureFlags>("all").IsEnabledAsync(FeatureFlagNames.WorkerOrchestration, Adam.Tenant) != stored)
            run.ReportViolation("memory", $"the flag is {stored} in the store and not in memory");
    }

    private async Task BackOutSessionAsync(SimulatedSessionRecord session)
    {
        var from = session.Row.State;
        while (session.Row.IsActive && !run.HasEnded)
        {
            var command = new CancelSession("backout", Backout: true) { Actor = Adam };
            var request = run.Model.OnCommandSent(session.Id, command);
            var reply = await CallOrDefaultAsync(g => g.GetGrain<IExecutionSession>(session.Id.Value).ExecuteCommandAsync(command));
            if (reply is not null)
                run.Model.OnReplyReceived(request, reply);
            if (
                reply is { Refusal: null }
                && !run.GroundTruth.IsSplitBrain(run.Time.GetUtcNow())
                && session.State is not { State: SessionState.Cancelled, Reason: SessionReason.Backout }
            )
                run.ReportViolation("F05", $"session {session.Id} is {session.State!.State} {session.State.Reason} after its backout");
            if (session.Row.IsActive) await run.DelayAsync(TimeSpan.FromSeconds(1));
        }

        if (session.State is { Reason: SessionReason.Backout }) run.RecordSituation(GetBackoutSituation(from));
    }

    private async Task SetOrchestrationFlagAsync(bool enabled)
    {
        while (
            !run.HasEnded
            && (await CallOrDefaultAsync(g => g.GetGrain<IFeatureFlags>("all").SetFlagAsync(Adam, FeatureFlagNames.WorkerOrchestration, enabled, true, "backout", null)))
                is not { Refusal: null }
        )
            await run.DelayAsync(TimeSpan.FromSeconds(1));
    }

    private async Task<T?> CallOrDefaultAsync<T>(Func<IGrainFactory, Task<T>> call)
        where T : class
    {
        await run.DelayAsync(SimulatedLatency.NextDelay(run));
        try
        {
            return await call(server.Grains);
        }
        catch (Exception e)
        {
            run.AddTimelineEntry("adam", $"not answered: {e.GetType().Name}");
            return null;
        }
    }

    private static string GetBackoutSituation(SessionState state) => state switch
    {
        SessionState.WaitingForApproval => CoverageSituation.BackoutWaiting,
        SessionState.Executing => CoverageSituation.BackoutExecuting,
        SessionState.Paused => CoverageSituation.BackoutPaused,
        SessionState.Rollback => CoverageSituation.BackoutRollback,
        _ => CoverageSituation.BackoutQueued,
    };
}
