using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Operations;

/// <summary>Reads reminders from the table that earlier releases used, until they have been migrated to Orleans.</summary>
public sealed class LegacyReminderStore
{
    private readonly DatabaseExecutor _database;

    internal LegacyReminderStore(DatabaseExecutor database) => _database = database;

    /// <summary>Returns the reminders that have not been migrated yet.</summary>
    public Task<IReadOnlyList<LegacyReminder>> ListRemindersAsync(CancellationToken cancellationToken) =>
        _database.QueryAsSystemAsync<IReadOnlyList<LegacyReminder>>(
        DatabaseExecutor.CreateCommand("SELECT grain_type, grain_key, name, period, next_due FROM reminders"),
        static async (reader, token) =>
        {
            var reminders = new List<LegacyReminder>();
            while (await reader.ReadAsync(token))
            {
                var period = await reader.GetFieldValueAsync<TimeSpan>(3, token);
                reminders.Add(new(reader.GetString(0), reader.GetString(1), reader.GetString(2), period, reader.GetDateTime(4)));
            }

            return reminders;
        },
        cancellationToken);

    /// <summary>Deletes a reminder after it has been registered with Orleans.</summary>
    public Task DeleteMigratedReminderAsync(LegacyReminder reminder, CancellationToken cancellationToken) =>
        _database.ExecuteBatchAsync(
            cancellationToken,
            DatabaseExecutor.CreateCommand(
                "DELETE FROM reminders WHERE grain_type = $1 AND grain_key = $2 AND name = $3",
                reminder.GrainType,
                reminder.GrainKey,
                reminder.Name
            )
        );
}

/// <summary>A grain reminder stored by an earlier release.</summary>
/// <param name="Period">The time between ticks.</param>
/// <param name="NextDue">When the next tick is due, in UTC.</param>
public sealed record LegacyReminder(string GrainType, string GrainKey, string Name, TimeSpan Period, DateTime NextDue);
