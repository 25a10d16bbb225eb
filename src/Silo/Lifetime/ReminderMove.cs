using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Lifetime;

/// <summary>
/// Migrates reminders from the legacy table of earlier releases to the Orleans reminder table, before the grains start. Each reminder is
/// written to Orleans before it is deleted from the legacy table, so an interrupted migration resumes at the next start. Migrating a
/// reminder twice is harmless.
/// </summary>
internal sealed partial class ReminderMove(SiloStorage storage, IReminderTable table, TimeProvider time, ILogger<ReminderMove> log) : IHostedService
{
    // Migrate in parallel, because the server starts listening only after the last reminder.
    private const int AtOnce = 8;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var former = storage.Storage.FormerReminders;
        if (await former.All(cancellationToken) is not { Count: > 0 } all) return;
        await table.StartAsync(cancellationToken);
        var options = new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(all, options, async (reminder, cancellation) =>
        {
            await table.UpsertRow(new()
            {
                GrainId = GrainId.Create(reminder.GrainType, reminder.GrainKey),
                ReminderName = reminder.Name,
                StartAt = Soonest(reminder.NextDue),
                Period = reminder.Period,
            }, cancellation);
            await former.Taken(reminder, cancellation);
        });

        LogMoved(all.Count);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    // If a tick is in the past, Orleans waits for the next tick, which can be a day away. Schedule overdue reminders 10 seconds from now.
    private DateTime Soonest(DateTime due)
    {
        var soon = time.GetUtcNow().UtcDateTime.AddSeconds(10);
        return due < soon ? soon : due;
    }

    [LoggerMessage(2531, LogLevel.Information, "Migrated {Reminders} reminders from an earlier release")]
    private partial void LogMoved(int reminders);
}
