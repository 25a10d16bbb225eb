using System.Diagnostics.Metrics;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Schedules;
using Cavra.Actors.Silo.Lifetime;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Schedules;

/// <summary>
/// Reports and wakes the schedules that are overdue or ahead of the clock. It reads the database, so it also works when reminders do not.
/// </summary>
public sealed partial class OverdueScheduleMonitor : PeriodicService
{
    private readonly IGrainFactory _grains;
    private readonly SiloStorage _storage;
    private readonly ServerListeningSignal _listening;
    private readonly ILogger _log;
    private double _longestDelaySeconds;

    public OverdueScheduleMonitor(
        IGrainFactory grains, SiloStorage storage, ServerListeningSignal listening, Meter meter, WallClock clock, ILogger<OverdueScheduleMonitor> log)
        : base(TimeSpan.FromMinutes(1), clock.Time)
    {
        (_grains, _storage, _listening, _log) = (grains, storage, listening, log);
        meter.CreateObservableGauge("schedule_overdue_seconds", () => _longestDelaySeconds,
            description: "Longest time for which an active schedule has neither started nor skipped a run that is due; 0 if all are on time");
    }

    public async Task<List<(StoredSchedule Stored, TimeSpan Delay)>> ListOverdueAsync(CancellationToken cancellationToken)
    {
        var schedules = await _storage.Storage.Schedules.ListActiveAsync(cancellationToken);
        var now = Time.GetUtcNow();
        return [.. schedules.Select(stored => (Stored: stored, Delay: ScheduleClockRules.GetDelay(stored, now))).Where(s => s.Delay > TimeSpan.Zero)];
    }

    /// <inheritdoc/>
    public override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var overdue = await MeasureAsync(cancellationToken);
        foreach (var (stored, _) in overdue)
        {
            try
            {
                await _grains.GetGrain<ISchedule>(ScheduleGrainKey.Create(stored.Tenant, stored.Schedule.Name))
                    .CheckDueAsync().WaitAsync(cancellationToken);
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                LogWakeFailed(e, stored.Schedule.Name);
            }
        }

        if (overdue.Count == 0) return;
        foreach (var (stored, delay) in await MeasureAsync(cancellationToken)) LogOverdue(stored.Tenant.Value, stored.Schedule.Name, delay);
    }

    /// <inheritdoc/>
    protected override Task WaitUntilReadyAsync(CancellationToken cancellationToken) => _listening.WhenListening.WaitAsync(cancellationToken);

    /// <inheritdoc/>
    protected override void OnIterationFailed(Exception error, bool isFirstFailure)
    {
        if (isFirstFailure) LogCheckFailed(error);
    }

    private async Task<List<(StoredSchedule Stored, TimeSpan Delay)>> MeasureAsync(CancellationToken cancellationToken)
    {
        var overdue = await ListOverdueAsync(cancellationToken);
        _longestDelaySeconds = overdue.Select(schedule => schedule.Delay.TotalSeconds).DefaultIfEmpty().Max();
        return overdue;
    }

    [LoggerMessage(5575, LogLevel.Warning, "Tenant {TenantId}: schedule {Name} is overdue by {Delay}")]
    private partial void LogOverdue(string tenantId, string name, TimeSpan delay);

    [LoggerMessage(5576, LogLevel.Warning, "Could not wake the overdue schedule {Name}; will retry")]
    private partial void LogWakeFailed(Exception error, string name);

    [LoggerMessage(5577, LogLevel.Warning, "Could not look for overdue schedules; will retry")]
    private partial void LogCheckFailed(Exception error);
}
