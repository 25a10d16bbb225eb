namespace Cavra.Actors.ChangeRecords;

/// <summary>Reads the change management records that tickets refer to, such as ServiceNow's CHG0030001.</summary>
public interface IChangeRecords
{
    /// <summary>Returns the ticket's current change record, or the reason the lookup failed. Completes within a few seconds.</summary>
    Task<ChangeAnswer> Find(string ticket);

    /// <summary>Like <see cref="Find"/>, but bypasses the cache.</summary>
    Task<ChangeAnswer> FindFreshAsync(string ticket);
}

/// <summary>The result of looking up a ticket's change record.</summary>
/// <param name="Record">The record, or null if the lookup failed.</param>
/// <param name="Problem">The reason the lookup failed.</param>
public sealed record ChangeAnswer(ChangeRecord? Record, string? Problem);

/// <summary>A record in a change management system.</summary>
/// <param name="Found">Whether a record exists for the ticket.</param>
/// <param name="Begins">The start of the change window, or null if there is no window.</param>
/// <param name="Ends">The end of the change window.</param>
public sealed record ChangeRecord(bool Found, bool Approved, DateTimeOffset? Begins, DateTimeOffset? Ends)
{
    /// <summary>The value for a ticket that has no change record.</summary>
    public static ChangeRecord None { get; } = new(false, false, null, null);

    /// <summary>
    /// The reason the record allows no change regardless of its approval and window, such as "is cancelled"; null if there is no such
    /// reason.
    /// </summary>
    public string? Obstacle { get; init; }

    public bool Holds(DateTimeOffset at) => Begins <= at && at < Ends;
}
