namespace Cavra.Actors.ChangeRecords;

/// <summary>Reads the change records that tickets name, such as CHG0030001 of ServiceNow.</summary>
public interface IChangeRecords
{
    /// <summary>The record as it is now, or why it cannot be known. Takes some seconds at most.</summary>
    Task<ChangeAnswer> Find(string ticket);

    /// <summary>The same as <see cref="Find"/>, but never from a cache.</summary>
    Task<ChangeAnswer> FindFreshAsync(string ticket);
}

/// <summary>What is known of a ticket's change record.</summary>
/// <param name="Record">The record; null when it cannot be known.</param>
/// <param name="Problem">Why not.</param>
public sealed record ChangeAnswer(ChangeRecord? Record, string? Problem);

/// <summary>A change record.</summary>
/// <param name="Found">Whether there is one for the ticket.</param>
/// <param name="Approved">Whether it is approved.</param>
/// <param name="Begins">When its window begins; null without one.</param>
/// <param name="Ends">When its window ends.</param>
public sealed record ChangeRecord(bool Found, bool Approved, DateTimeOffset? Begins, DateTimeOffset? Ends)
{
    /// <summary>There is none.</summary>
    public static ChangeRecord None { get; } = new(false, false, null, null);

    /// <summary>Why it allows no change whatever its approval and window say, such as "is cancelled"; null when nothing stands in the way.</summary>
    public string? Obstacle { get; init; }

    /// <summary>Whether an instant lies in its window.</summary>
    public bool Holds(DateTimeOffset at) => Begins <= at && at < Ends;
}
