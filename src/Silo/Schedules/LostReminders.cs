using Cavra.Actors.Schedules;
using Cavra.Actors.Silo.Lifetime;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Schedules;

/// <summary>
/// Finds active schedules that have no Orleans reminder and reactivates them, at startup and every hour. Nothing else would reactivate
/// them. A database restore or a manual edit of the Orleans tables can lose reminders.
/// </summary>
internal sealed partial class LostReminders(
    IGrainFactory grains, SiloStorage storage, HostListening listening, TimeProvider time, ILogger<LostReminders> log) : BackgroundService
{
    private const int MostAtOnce = 500;
    private static readonly TimeSpan Interval = TimeSpan.FromHours(1);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(10);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await listening.Since.WaitAsync(stoppingToken);
        while (true)
        {
            var isDone = await Wake(stoppingToken);
            await Task.Delay(isDone ? Interval : RetryInterval, time, stoppingToken);
        }
    }

    /// <summary>Reactivates one batch of schedules that have no reminder. Returns false if more may remain.</summary>
    private async Task<bool> Wake(CancellationToken cancellationToken)
    {
        try
        {
            var lost = await storage.Storage.Schedules.WithoutReminder(MostAtOnce, cancellationToken);
            foreach (var (tenant, name) in lost)
            {
                LogLost(tenant.Value, name);
                await grains.GetGrain<ISchedule>(ScheduleKey.Of(tenant, name)).WakeOnAnyRelease(tenant, name).WaitAsync(cancellationToken);
            }

            return lost.Count < MostAtOnce;
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            LogNotWoken(e);
            return false;
        }
    }

    [LoggerMessage(5571, LogLevel.Warning, "Tenant {TenantId}: recreating the missing reminder for schedule {Name}")]
    private partial void LogLost(string tenantId, string name);

    [LoggerMessage(5572, LogLevel.Warning, "Could not reactivate schedules with missing reminders; will retry")]
    private partial void LogNotWoken(Exception error);
}
