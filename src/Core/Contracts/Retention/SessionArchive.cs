using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Retention;

/// <summary>How much of an ended session is still in the database.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<RetentionStage>))]
public enum RetentionStage
{
    /// <summary>All of it, and its evidence is archived.</summary>
    Archived,

    /// <summary>All but what its steps printed.</summary>
    OutputRemoved,

    /// <summary>Its events are being removed; nobody reads them any more.</summary>
    RemovingEvents,

    /// <summary>Its line in lists, and where its evidence lies.</summary>
    EventsRemoved,
}

/// <summary>Where the evidence of a session lies.</summary>
public sealed record SessionArchive
{
    /// <summary>The session.</summary>
    public required SessionId SessionId { get; init; }

    /// <summary>Its tenant.</summary>
    public required TenantId TenantId { get; init; }

    /// <summary>When it was archived.</summary>
    public required DateTimeOffset ArchivedAt { get; init; }

    /// <summary>The bundle's file, or its address in the store.</summary>
    public required string Location { get; init; }

    /// <summary>The bundle's SHA-256 in hex.</summary>
    public required string Sha256 { get; init; }

    /// <summary>Its length.</summary>
    public required long Bytes { get; init; }

    /// <summary>The session's last event.</summary>
    public required long LastEventSeq { get; init; }

    /// <summary>That event's hash, the head of the session's chain.</summary>
    public required ImmutableArray<byte> Head { get; init; }

    /// <summary>The same in one line that the installation has signed: what is left of the events that were removed.</summary>
    public required string Tombstone { get; init; }

    /// <summary>What is left in the database.</summary>
    public RetentionStage Stage { get; init; }
}

/// <summary>An ended session whose time has come.</summary>
public sealed record DueSession(SessionId SessionId, string TicketId, DateTimeOffset EndedAt);

/// <summary>What a legal hold is on.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<HoldKind>))]
public enum HoldKind
{
    /// <summary>One session.</summary>
    Run,

    /// <summary>All sessions of a ticket, later ones too.</summary>
    Ticket,
}

/// <summary>A legal hold: nothing of its sessions is removed.</summary>
/// <param name="Kind">What <paramref name="Subject"/> is.</param>
/// <param name="Subject">The session's number or the ticket.</param>
/// <param name="Reason">Why.</param>
/// <param name="HeldBy">Who said so.</param>
/// <param name="HeldAt">When.</param>
public sealed record RetentionHold(HoldKind Kind, string Subject, string Reason, string HeldBy, DateTimeOffset HeldAt);

/// <summary>The last sweep of a tenant's old sessions, or the one that is under way.</summary>
public sealed record RetentionSweep
{
    /// <summary>When it began.</summary>
    public DateTimeOffset? BeganAt { get; init; }

    /// <summary>When it ended; null while it is under way.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>Sessions that it archived.</summary>
    public long Archived { get; init; }

    /// <summary>Sessions whose output it removed.</summary>
    public long OutputRemoved { get; init; }

    /// <summary>Sessions whose events it removed.</summary>
    public long EventsRemoved { get; init; }

    /// <summary>Why it stopped early; null when it did not.</summary>
    public string? Problem { get; init; }
}
