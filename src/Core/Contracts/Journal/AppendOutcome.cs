namespace Cavra.Actors.Journal;

/// <summary>How an append ended.</summary>
public enum AppendOutcome
{
    /// <summary>Durable.</summary>
    Committed,

    /// <summary>Another activation wrote first, or the session exists already: this activation must go.</summary>
    Conflict,

    /// <summary>Create only: the ticket has a live session.</summary>
    TicketBusy,

    /// <summary>The idempotency key was used before.</summary>
    KeyUsed,

    /// <summary>The store's queue is full: nothing was written, try again later.</summary>
    Overloaded,

    /// <summary>The database cannot be reached or refuses writes: nothing was written as far as is known after the bound.</summary>
    Unavailable,
}
