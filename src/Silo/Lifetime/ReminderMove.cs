using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Lifetime;

/// <summary>
/// Gives Orleans the reminders that earlier releases kept in a table of their own, before the grains start. Each is written there first and then
/// taken away here: an interrupted start goes on where it was, and one that comes twice does no harm.
/// </summary>
internal sealed partial class ReminderMove(SiloStorage storage, IReminderTable table, TimeProvider time, ILogger<ReminderMove> log) : IHostedService
{
    // The host listens only after the last one.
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

    // Of a tick that was missed Orleans waits for the next one, which may be a day away.
    private DateTime Soonest(DateTime due)
    {
        var soon = time.GetUtcNow().UtcDateTime.AddSeconds(10);
        return due < soon ? soon : due;
    }

    [LoggerMessage(2531, LogLevel.Information, "Migrated {Reminders} reminders from an earlier release")]
    private partial void LogMoved(int reminders);
}
