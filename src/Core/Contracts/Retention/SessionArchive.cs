using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Retention;

/// <summary>How much of a finished run's data remains in the database.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<RetentionStage>))]
public enum RetentionStage
{
    /// <summary>The evidence is archived, and all data is still in the database.</summary>
    Archived,

    /// <summary>The step logs were deleted. All other data remains.</summary>
    OutputRemoved,

    /// <summary>The events are being deleted and can no longer be read.</summary>
    RemovingEvents,

    /// <summary>Only the run's list entry and the location of its evidence remain.</summary>
    EventsRemoved,
}

/// <summary>The record of a session's archived evidence bundle.</summary>
public sealed record SessionArchive
{
    public required SessionId SessionId { get; init; }

    public required TenantId TenantId { get; init; }

    public required DateTimeOffset ArchivedAt { get; init; }

    /// <summary>The bundle's file path or object store URL.</summary>
    public required string Location { get; init; }

    /// <summary>The bundle's SHA-256 in hex.</summary>
    public required string Sha256 { get; init; }

    /// <summary>The bundle's size in bytes.</summary>
    public required long Bytes { get; init; }

    /// <summary>The ID of the session's last event.</summary>
    public required long LastEventSeq { get; init; }

    /// <summary>The hash of the last event, which is the head of the session's hash chain.</summary>
    public required ImmutableArray<byte> Head { get; init; }

    /// <summary>A one-line summary of this record, signed by the instance. It remains as proof after the events are deleted.</summary>
    public required string Tombstone { get; init; }

    /// <summary>How much of the session's data remains in the database.</summary>
    public RetentionStage Stage { get; init; }
}

/// <summary>A finished run whose retention period has elapsed.</summary>
public sealed record DueSession(SessionId SessionId, string TicketId, DateTimeOffset EndedAt);

/// <summary>The scope of a legal hold.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<HoldKind>))]
public enum HoldKind
{
    /// <summary>A single run.</summary>
    Run,

    /// <summary>All runs of a ticket, including future runs.</summary>
    Ticket,
}

/// <summary>A legal hold, which prevents retention from deleting any data of the covered runs.</summary>
/// <param name="Kind">Whether <paramref name="Subject"/> is a run or a ticket.</param>
/// <param name="Subject">The run ID or ticket ID.</param>
/// <param name="Reason">The reason for the hold.</param>
/// <param name="HeldBy">The user who placed the hold.</param>
/// <param name="HeldAt">When the hold was placed.</param>
public sealed record RetentionHold(HoldKind Kind, string Subject, string Reason, string HeldBy, DateTimeOffset HeldAt);

/// <summary>A tenant's current or most recent retention sweep.</summary>
public sealed record RetentionSweep
{
    /// <summary>When the sweep started.</summary>
    public DateTimeOffset? BeganAt { get; init; }

    /// <summary>When the sweep finished; null while it is running.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>The number of runs archived.</summary>
    public long Archived { get; init; }

    /// <summary>The number of runs whose logs were deleted.</summary>
    public long OutputRemoved { get; init; }

    /// <summary>The number of runs whose events were deleted.</summary>
    public long EventsRemoved { get; init; }

    /// <summary>The reason the sweep stopped early; null if it did not.</summary>
    public string? Problem { get; init; }
}
