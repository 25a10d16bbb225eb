using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Operations;

/// <summary>The reminders of releases that kept them in a table of their own, until the grain runtime has taken them.</summary>
public sealed class FormerReminders
{
    private readonly DatabaseReads _database;

    internal FormerReminders(DatabaseReads database) => _database = database;

    /// <summary>All that are left.</summary>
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

    /// <summary>The runtime has it now.</summary>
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

/// <summary>A reminder of a grain.</summary>
/// <param name="GrainType">The grain's type.</param>
/// <param name="GrainKey">Its key.</param>
/// <param name="Name">The reminder's name within the grain.</param>
/// <param name="Period">The time between ticks.</param>
/// <param name="NextDue">When the next tick is due, UTC.</param>
public sealed record FormerReminder(string GrainType, string GrainKey, string Name, TimeSpan Period, DateTime NextDue);
