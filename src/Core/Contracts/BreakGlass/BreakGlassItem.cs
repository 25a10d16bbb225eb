using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.BreakGlass;

/// <summary>Where a break-glass stands.</summary>
[GenerateSerializer, Alias("cavra.break-glass-state")]
[JsonConverter(typeof(SnakeCaseEnumConverter<BreakGlassState>))]
public enum BreakGlassState
{
    /// <summary>One admin asked; nothing is in force.</summary>
    Requested,

    /// <summary>Another admin confirmed; it is in force.</summary>
    Active,

    /// <summary>Its time is over; when it was in force, its review is due.</summary>
    Expired,

    /// <summary>An auditor closed it.</summary>
    Reviewed,
}

/// <summary>A break-glass of the API.</summary>
[GenerateSerializer, Alias("cavra.break-glass-item"), Immutable]
public sealed record BreakGlassItem
{
    /// <summary>Its id, <c>bg-...</c>.</summary>
    [Id(0)] public required string BreakGlassId { get; init; }

    /// <summary>Its tenant.</summary>
    [Id(1)] public required TenantId TenantId { get; init; }

    /// <summary>Where it stands.</summary>
    [Id(2)] public required BreakGlassState State { get; init; }

    /// <summary>The one ticket that it is for.</summary>
    [Id(3)] public required string TicketId { get; init; }

    /// <summary>Why.</summary>
    [Id(4)] public required string Reason { get; init; }

    /// <summary>Hours in force, 1 to 4.</summary>
    [Id(5)] public required int Hours { get; init; }

    /// <summary>The admin who asked.</summary>
    [Id(6)] public required string RequestedBy { get; init; }

    /// <summary>For a service account that asked, the person that owns it.</summary>
    [Id(7)] public string? RequestedByOwner { get; init; }

    /// <summary>When.</summary>
    [Id(8)] public required DateTimeOffset RequestedAt { get; init; }

    /// <summary>The admin who confirmed.</summary>
    [Id(9)] public string? ConfirmedBy { get; init; }

    /// <summary>For a service account that confirmed, the person that owns it.</summary>
    [Id(10)] public string? ConfirmedByOwner { get; init; }

    /// <summary>When.</summary>
    [Id(11)] public DateTimeOffset? ConfirmedAt { get; init; }

    /// <summary>Requested: until when it must be confirmed. Afterwards: when it ends, or ended.</summary>
    [Id(12)] public required DateTimeOffset ExpiresAt { get; init; }

    /// <summary>Until when the review must be there: 24 hours after it came into force.</summary>
    [Id(13)] public DateTimeOffset? ReviewDueAt { get; init; }

    /// <summary>Whether that moment passed without one.</summary>
    [Id(14)] public bool ReviewOverdue { get; init; }

    /// <summary>The auditor who closed it.</summary>
    [Id(15)] public string? ReviewedBy { get; init; }

    /// <summary>When.</summary>
    [Id(16)] public DateTimeOffset? ReviewedAt { get; init; }

    /// <summary>The auditor's words.</summary>
    [Id(17)] public string? Notes { get; init; }

    /// <summary>For a change that one person on call made alone: its run. Null for a break-glass.</summary>
    [Id(18), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public SessionId? SessionId { get; init; }

    /// <summary>Who would have been asked about that change.</summary>
    [Id(19), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> NotAsked { get; init; }

    /// <summary>Whether a review is due: it came into force and nobody closed it.</summary>
    [JsonIgnore]
    public bool ReviewOpen => ConfirmedAt is not null && State is BreakGlassState.Active or BreakGlassState.Expired && ReviewedAt is null;

    /// <summary>As it stands now: what time alone ended is over, also before anyone has noted it.</summary>
    public BreakGlassItem At(DateTimeOffset now) =>
        State is BreakGlassState.Requested or BreakGlassState.Active && ExpiresAt <= now ? this with { State = BreakGlassState.Expired } : this;
}
