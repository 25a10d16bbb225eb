namespace Cavra.Actors.Evidence.Controls;

/// <summary>The outcome of an audit control for one item.</summary>
public enum ControlResult
{
    /// <summary>The control was satisfied.</summary>
    Held,

    /// <summary>The control was violated.</summary>
    Exception,

    /// <summary>The evidence is insufficient to decide.</summary>
    Unknown,
}

/// <summary>An audit control's finding for one session, emergency or other item.</summary>
public sealed record ControlFinding
{
    /// <summary>Whether the control was satisfied for this item.</summary>
    public required ControlResult Result { get; init; }

    /// <summary>A human-readable explanation of the result.</summary>
    public required string Reason { get; init; }

    /// <summary>The session's ID, or null if the item has no session.</summary>
    public long? SessionId { get; init; }

    /// <summary>The IDs of all sessions that used a host login, if there are several. Otherwise empty.</summary>
    public ImmutableArray<long> SharingSessionIds { get; init; } = [];

    /// <summary>The host or Vault path that the item concerns, or empty if there is none.</summary>
    public string Location { get; init; } = "";

    public required string TicketId { get; init; }

    /// <summary>The runbook's ID, or empty if the item has no session.</summary>
    public string RunbookId { get; init; } = "";

    /// <summary>The user or account that initiated the action.</summary>
    public required string RequestedBy { get; init; }

    /// <summary>When the action occurred.</summary>
    public required DateTimeOffset OccurredAt { get; init; }

    /// <summary>The grant that approved the session in place of a vote on it, or null.</summary>
    public string? GrantId { get; init; }

    /// <summary>The signed evidence that supports the finding.</summary>
    public ImmutableArray<FindingProof> Proofs { get; init; } = [];
}

/// <summary>A reference to signed evidence that supports a finding.</summary>
/// <param name="Source">The event type, or the name of the archive member.</param>
/// <param name="EventId">The event's ID, or null for an archive member.</param>
/// <param name="Hash">The event's chain hash or the member's SHA-256, in hex.</param>
/// <param name="Summary">A summary of what the evidence shows.</param>
public sealed record FindingProof(string Source, long? EventId, string Hash, string Summary);
