using Orleans.Core;
using Orleans.Timers;

namespace Cavra.Actors.Simulation.Silos;

/// <summary>Implements the runtime services that the Orleans grain base class requires.</summary>
internal sealed class VirtualGrainRuntime(VirtualSilo silo) : IGrainRuntime, ITimerRegistry, IReminderRegistry
{
    public string SiloIdentity => "simulated";
    public SiloAddress SiloAddress => SiloAddress.Zero;
    public IGrainFactory GrainFactory => silo;
    public ITimerRegistry TimerRegistry => this;
    public IServiceProvider ServiceProvider => silo.ServiceProvider;
    public TimeProvider TimeProvider => silo.Time;

    public void DeactivateOnIdle(IGrainContext grainContext) =>
        grainContext.Deactivate(new(DeactivationReasonCode.ApplicationRequested, "DeactivateOnIdle was called."));

    public void DelayDeactivation(IGrainContext grainContext, TimeSpan timeSpan) => ((Activation)grainContext).DelayDeactivation(timeSpan);

    public IStorage<TGrainState> GetStorage<TGrainState>(IGrainContext grainContext) => throw new NotSupportedException();

    [Obsolete("Orleans' own.")]
    public IDisposable RegisterTimer(IGrainContext grainContext, Func<object?, Task> callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        throw new NotSupportedException();

    public IGrainTimer RegisterGrainTimer<TState>(
        IGrainContext grainContext,
        Func<TState, CancellationToken, Task> callback,
        TState state,
        GrainTimerCreationOptions options
    ) => ((Activation)grainContext).AddTimer(token => callback(state, token), options);

    public Task<IGrainReminder> RegisterOrUpdateReminder(GrainId callingGrainId, string reminderName, TimeSpan dueTime, TimeSpan period) =>
        silo.Reminders.RegisterReminderAsync(callingGrainId, reminderName, dueTime, period);

    public Task UnregisterReminder(GrainId callingGrainId, IGrainReminder reminder) =>
        silo.Reminders.UnregisterReminderAsync(callingGrainId, reminder);

    public Task<IGrainReminder?> GetReminder(GrainId callingGrainId, string reminderName) =>
        silo.Reminders.FindReminderAsync(callingGrainId, reminderName);

    public Task<List<IGrainReminder>> GetReminders(GrainId callingGrainId) => silo.Reminders.GetRemindersAsync(callingGrainId);
}
