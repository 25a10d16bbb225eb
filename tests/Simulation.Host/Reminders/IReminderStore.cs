namespace Cavra.Actors.Simulation.Silos;

/// <summary>A stored reminder. Its key is the grain ID and the reminder name.</summary>
/// <param name="GrainId">The grain that owns the reminder.</param>
/// <param name="ReminderName">The name of the reminder, unique within the grain.</param>
/// <param name="StartAt">The due time of the first tick.</param>
/// <param name="Period">The interval between ticks.</param>
/// <param name="NextDue">The due time of the next tick. Due reminders are read in this order.</param>
/// <param name="ETag">Changes with every <see cref="IReminderStore.UpsertRowAsync"/>, which ignores the value passed to it.</param>
public sealed record StoredReminder(
    GrainId GrainId,
    string ReminderName,
    DateTimeOffset StartAt,
    TimeSpan Period,
    DateTimeOffset NextDue,
    string ETag
);

/// <summary>
/// Stores reminders. Only one process may use a store at a time. Register it as a singleton; without a store, registering a reminder fails.
/// Implementations throw on errors, and the silo retries.
/// </summary>
public interface IReminderStore
{
    /// <summary>Returns the reminder, or null if it does not exist.</summary>
    Task<StoredReminder?> ReadRowAsync(GrainId grainId, string reminderName);

    /// <summary>Returns all reminders of a grain.</summary>
    Task<IReadOnlyList<StoredReminder>> ReadRowsAsync(GrainId grainId);

    /// <summary>
    /// Returns up to <paramref name="limit"/> reminders whose <see cref="StoredReminder.NextDue"/> is at or before
    /// <paramref name="until"/>, earliest first.
    /// </summary>
    Task<IReadOnlyList<StoredReminder>> ReadDueRowsAsync(DateTimeOffset until, int limit);

    /// <summary>Inserts or unconditionally replaces the reminder, and returns its new ETag.</summary>
    Task<string> UpsertRowAsync(StoredReminder entry);

    /// <summary>
    /// Updates <see cref="StoredReminder.NextDue"/> after a tick, without changing the ETag. Returns false and changes nothing if the
    /// reminder does not exist or its ETag differs.
    /// </summary>
    Task<bool> AdvanceRowAsync(GrainId grainId, string reminderName, string eTag, DateTimeOffset nextDue);

    /// <summary>Removes the reminder. Returns false and changes nothing if the reminder does not exist or its ETag differs.</summary>
    Task<bool> RemoveRowAsync(GrainId grainId, string reminderName, string eTag);
}
