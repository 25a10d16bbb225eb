using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Operations;

/// <summary>Reads reminders from the table that earlier releases used, until they have been migrated to Orleans.</summary>
public sealed class FormerReminders
{
    private readonly DatabaseReads _database;

    internal FormerReminders(DatabaseReads database) => _database = database;

    /// <summary>Returns the reminders that have not been migrated yet.</summary>
    public Task<IReadOnlyList<FormerReminder>> All(CancellationToken cancellationToken) => _database.AsSystemAsync<IReadOnlyList<FormerReminder>>(
        DatabaseReads.Sql("SELECT grain_type, grain_key, name, period, next_due FROM reminders"),
        static async (reader, token) =>
        {
            var all = new List<FormerReminder>();
            while (await reader.ReadAsync(token))
            {
                var period = await reader.GetFieldValueAsync<TimeSpan>(3, token);
                all.Add(new(reader.GetString(0), reader.GetString(1), reader.GetString(2), period, reader.GetDateTime(4)));
            }

            return all;
        },
        cancellationToken);

    /// <summary>Deletes a reminder after it has been registered with Orleans.</summary>
    public Task Taken(FormerReminder reminder, CancellationToken cancellationToken) =>
        _database.WriteAsync(
            cancellationToken,
            DatabaseReads.Sql(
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
public sealed record FormerReminder(string GrainType, string GrainKey, string Name, TimeSpan Period, DateTime NextDue);
