namespace Cavra.Actors.Journal;

/// <summary>The result of appending events to a session's journal.</summary>
public enum AppendOutcome
{
    /// <summary>The events were stored durably.</summary>
    Committed,

    /// <summary>Another activation wrote first, or the session already exists. This activation must deactivate.</summary>
    Conflict,

    /// <summary>The ticket already has an active session. Returned only when creating a session.</summary>
    TicketBusy,

    /// <summary>The idempotency key was used before.</summary>
    KeyUsed,

    /// <summary>The store's queue is full and nothing was written. Retry later.</summary>
    Overloaded,

    /// <summary>The database is unreachable or rejects writes. As far as could be determined before the timeout, nothing was written.</summary>
    Unavailable,
}
