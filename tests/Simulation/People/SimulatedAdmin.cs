using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Simulation;

/// <summary>Turns worker orchestration off, backs out every active session, and turns orchestration on again (F05).</summary>
internal sealed class SimulatedAdmin(RunContext run, SimulatedHost host, SimulatedStore store)
{
    private static readonly Actor Adam = new() { Subject = "adam", Tenant = new("demo"), Roles = ["admin"] };
    private bool _busy;

    public async Task BackOut()
    {
        if (_busy) return;
        _busy = true;
        await Switch(false);
        foreach (var session in store.Sessions.Where(s => s.Row.IsActive).ToArray()) await BackOut(session);
        await run.Pause(run.Lasts(run.Plan.Backout, 1, 20));
        await Switch(true);
        _busy = false;
    }

    /// <summary>Checks that the feature flag has the same value in memory and in the store.</summary>
    public async Task LookBack()
    {
        var stored = store.Flag(FeatureFlagNames.WorkerOrchestration)?.Enabled ?? true;
        if (await host.Grains.GetGrain<IFeatureFlags>("all").IsEnabledAsync(FeatureFlagNames.WorkerOrchestration, Adam.Tenant) != stored)
            run.Violated("memory", $"the flag is {stored} in the store and not in memory");
    }

    private async Task BackOut(StoredSession session)
    {
        var from = session.Row.State;
        while (session.Row.IsActive && !run.Over)
        {
            var command = new CancelSession("backout", Backout: true) { Actor = Adam };
            var asked = run.Model.Asks(session.Id, command);
            var reply = await Tried(g => g.GetGrain<IExecutionSession>(session.Id.Value).ExecuteCommandAsync(command));
            if (reply is not null)
                run.Model.Answer(asked, reply);
            if (
                reply is { Refusal: null }
                && !run.Sight.IsSplit(run.Time.GetUtcNow())
                && session.State is not { State: SessionState.Cancelled, Reason: SessionReason.Backout }
            )
                run.Violated("F05", $"session {session.Id} is {session.State!.State} {session.State.Reason} after its backout");
            if (session.Row.IsActive) await run.Pause(TimeSpan.FromSeconds(1));
        }

        if (session.State is { Reason: SessionReason.Backout }) run.Reach(Of(from));
    }

    private async Task Switch(bool on)
    {
        while (
            !run.Over
            && (await Tried(g => g.GetGrain<IFeatureFlags>("all").SetFlagAsync(Adam, FeatureFlagNames.WorkerOrchestration, on, true, "backout", null)))
                is not { Refusal: null }
        )
            await run.Pause(TimeSpan.FromSeconds(1));
    }

    private async Task<T?> Tried<T>(Func<IGrainFactory, Task<T>> ask)
        where T : class
    {
        await run.Pause(Latency.Draw(run));
        try
        {
            return await ask(host.Grains);
        }
        catch (Exception e)
        {
            run.Note("adam", $"not answered: {e.GetType().Name}");
            return null;
        }
    }

    private static string Of(SessionState from) => from switch
    {
        SessionState.WaitingForApproval => Situation.BackoutWaiting,
        SessionState.Executing => Situation.BackoutExecuting,
        SessionState.Paused => Situation.BackoutPaused,
        SessionState.Rollback => Situation.BackoutRollback,
        _ => Situation.BackoutQueued,
    };
}
