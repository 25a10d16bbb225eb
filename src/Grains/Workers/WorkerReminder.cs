using Cavra.Actors.Domain.Workers;

namespace Cavra.Actors.Grains.Workers;

/// <summary>A durable reminder that exists while the worker holds sessions, so that they fail over even if this process dies.</summary>
internal sealed class WorkerReminder(Grain grain, WorkerGrainServices services)
{
    private const string Name = "worker";
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    private bool _isSet;
    private bool _isUpdating;

    /// <summary>Records that the reminder exists. An earlier activation may have registered it.</summary>
    public void RecordTick() => _isSet = true;

    /// <summary>Registers or removes the reminder. Called on heartbeats and reminder ticks, never once per session.</summary>
    public void UpdateInBackground(WorkerStatus status)
    {
        var isNeeded = status.Slots.Count > 0;
        if (_isUpdating || _isSet == isNeeded) return;
        _isUpdating = true;
        _ = SetEnabledAsync(isNeeded);
    }

    private async Task SetEnabledAsync(bool enabled)
    {
        try
        {
            if (enabled) await grain.RegisterOrUpdateReminder(Name, Period, Period);
            else if (await grain.GetReminder(Name) is { } reminder) await grain.UnregisterReminder(reminder);
            _isSet = enabled;
        }
        catch (Exception e)
        {
            services.Logger.LogReminderFailed(e, services.Id);
        }
        finally
        {
            _isUpdating = false;
        }
    }
}
