using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Lifetime;

/// <summary>
/// Migrates reminders from the legacy table of earlier releases to the Orleans reminder table, before the grains start. Each reminder is
/// written to Orleans before it is deleted from the legacy table, so an interrupted migration resumes at the next start. Migrating a
/// reminder twice is harmless.
/// </summary>
internal sealed partial class ReminderMigrationService(
    SiloStorage storage, IReminderTable table, TimeProvider time, ILogger<ReminderMigrationService> log) : IHostedService
{
    // Migrate in parallel, because the server starts listening only after the last reminder.
    private const int MaxParallelism = 8;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var legacyStore = storage.Storage.LegacyReminders;
        if (await legacyStore.ListRemindersAsync(cancellationToken) is not { Count: > 0 } reminders)
            return;
        await table.StartAsync(cancellationToken);
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxParallelism, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(reminders, options, async (reminder, ct) =>
        {
            await table.UpsertRow(new()
            {
                GrainId = GrainId.Create(reminder.GrainType, reminder.GrainKey),
                ReminderName = reminder.Name,
                StartAt = GetFirstTickTime(reminder.NextDue),
                Period = reminder.Period,
            }, ct);
            await legacyStore.DeleteMigratedReminderAsync(reminder, ct);
        });

        LogRemindersMigrated(reminders.Count);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    // If a tick is in the past, Orleans waits for the next tick, which can be a day away. Schedule overdue reminders 10 seconds from now.
    private DateTime GetFirstTickTime(DateTime dueAt)
    {
        var earliest = time.GetUtcNow().UtcDateTime.AddSeconds(10);
        return dueAt < earliest ? earliest : dueAt;
    }

    [LoggerMessage(2531, LogLevel.Information, "Migrated {Reminders} Orleans reminders from an earlier release")]
    private partial void LogRemindersMigrated(int reminders);
}
