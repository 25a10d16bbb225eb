namespace Cavra.Actors.ChangeRecords;

/// <summary>Reads the change management records that tickets refer to, such as ServiceNow's CHG0030001.</summary>
public interface IChangeRecordReader
{
    /// <summary>Returns the ticket's current change record, or the reason the lookup failed. Completes within a few seconds.</summary>
    Task<ChangeRecordLookupResult> FindByTicketAsync(string ticket);

    /// <summary>Like <see cref="FindByTicketAsync"/>, but bypasses the cache.</summary>
    Task<ChangeRecordLookupResult> FindFreshAsync(string ticket);
}

/// <summary>The result of looking up a ticket's change record.</summary>
/// <param name="Record">The record, or null if the lookup failed.</param>
/// <param name="Problem">The reason the lookup failed.</param>
public sealed record ChangeRecordLookupResult(ChangeRecord? Record, string? Problem);

/// <summary>A record in a change management system.</summary>
/// <param name="Found">Whether a record exists for the ticket.</param>
/// <param name="WindowStart">The start of the change window, or null if there is no window.</param>
/// <param name="WindowEnd">The end of the change window.</param>
public sealed record ChangeRecord(bool Found, bool Approved, DateTimeOffset? WindowStart, DateTimeOffset? WindowEnd)
{
    /// <summary>The value for a ticket that has no change record.</summary>
    public static ChangeRecord None { get; } = new(false, false, null, null);

    /// <summary>
    /// The reason the record allows no change regardless of its approval and window, such as "is cancelled"; null if there is no such
    /// reason.
    /// </summary>
    public string? BlockingReason { get; init; }

    public bool IsWithinWindow(DateTimeOffset time) => WindowStart <= time && time < WindowEnd;
}
