using Cavra.Actors.Schedules;
using Cavra.Actors.Silo.Lifetime;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Schedules;

/// <summary>
/// Finds active schedules that have no Orleans reminder and reactivates them, at startup and every hour. Nothing else would reactivate
/// them. A database restore or a manual edit of the Orleans tables can lose reminders.
/// </summary>
internal sealed partial class ScheduleReminderRepairService(
    IGrainFactory grains, SiloStorage storage, ServerListeningSignal listening, TimeProvider time, ILogger<ScheduleReminderRepairService> log)
        : BackgroundService
{
    private const int BatchSize = 500;
    private static readonly TimeSpan CheckInterval = TimeSpan.FromHours(1);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(10);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await listening.WhenListening.WaitAsync(stoppingToken);
        while (true)
        {
            var isDone = await RestoreMissingRemindersAsync(stoppingToken);
            await Task.Delay(isDone ? CheckInterval : RetryInterval, time, stoppingToken);
        }
    }

    /// <summary>Reactivates one batch of schedules that have no reminder. Returns false if more may remain.</summary>
    private async Task<bool> RestoreMissingRemindersAsync(CancellationToken cancellationToken)
    {
        try
        {
            var schedules = await storage.Storage.Schedules.ListWithoutReminderAsync(BatchSize, cancellationToken);
            foreach (var (tenant, name) in schedules)
            {
                LogReminderMissing(tenant.Value, name);
                await grains.GetGrain<ISchedule>(ScheduleGrainKey.Create(tenant, name)).CheckDueAsync().WaitAsync(cancellationToken);
            }

            return schedules.Count < BatchSize;
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            LogRestoreFailed(e);
            return false;
        }
    }

    [LoggerMessage(5571, LogLevel.Warning, "Tenant {TenantId}: recreating the missing reminder for schedule {Name}")]
    private partial void LogReminderMissing(string tenantId, string name);

    [LoggerMessage(5572, LogLevel.Warning, "Could not reactivate schedules with missing reminders; will retry")]
    private partial void LogRestoreFailed(Exception error);
}
