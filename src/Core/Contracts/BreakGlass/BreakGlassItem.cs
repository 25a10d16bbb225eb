using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Wire;

namespace Cavra.Actors.BreakGlass;

/// <summary>The state of a break-glass grant.</summary>
[GenerateSerializer, Alias("cavra.break-glass-state")]
[JsonConverter(typeof(SnakeCaseEnumConverter<BreakGlassState>))]
public enum BreakGlassState
{
    /// <summary>One admin requested the grant. It is not active yet.</summary>
    Requested,

    /// <summary>A second admin confirmed the grant, and it is active.</summary>
    Active,

    /// <summary>The grant expired. If it had been active, it requires a review.</summary>
    Expired,

    /// <summary>An auditor reviewed and closed the grant.</summary>
    Reviewed,
}

/// <summary>A break-glass grant as returned by the API.</summary>
[GenerateSerializer, Alias("cavra.break-glass-item"), Immutable]
public sealed record BreakGlassItem
{
    /// <summary>The grant's ID, in the form <c>bg-...</c>.</summary>
    [Id(0)] public required string BreakGlassId { get; init; }

    /// <summary>The owning tenant.</summary>
    [Id(1)] public required TenantId TenantId { get; init; }

    /// <summary>The current state of the grant.</summary>
    [Id(2)] public required BreakGlassState State { get; init; }

    /// <summary>The only ticket that the grant applies to.</summary>
    [Id(3)] public required string TicketId { get; init; }

    /// <summary>The reason for the request.</summary>
    [Id(4)] public required string Reason { get; init; }

    /// <summary>How long the grant stays active, from 1 to 4 hours.</summary>
    [Id(5)] public required int Hours { get; init; }

    /// <summary>The admin who requested the grant.</summary>
    [Id(6)] public required string RequestedBy { get; init; }

    /// <summary>If a service account made the request, the account's owner.</summary>
    [Id(7)] public string? RequestedByOwner { get; init; }

    /// <summary>When the grant was requested.</summary>
    [Id(8)] public required DateTimeOffset RequestedAt { get; init; }

    /// <summary>The admin who confirmed the grant.</summary>
    [Id(9)] public string? ConfirmedBy { get; init; }

    /// <summary>If a service account confirmed the grant, the account's owner.</summary>
    [Id(10)] public string? ConfirmedByOwner { get; init; }

    /// <summary>When the grant was confirmed.</summary>
    [Id(11)] public DateTimeOffset? ConfirmedAt { get; init; }

    /// <summary>Before confirmation, the deadline for confirming the grant. After confirmation, the time at which the grant expires.</summary>
    [Id(12)] public required DateTimeOffset ExpiresAt { get; init; }

    /// <summary>The review deadline, 24 hours after the grant became active.</summary>
    [Id(13)] public DateTimeOffset? ReviewDueAt { get; init; }

    /// <summary>Whether the review deadline passed without a review.</summary>
    [Id(14)] public bool ReviewOverdue { get; init; }

    /// <summary>The auditor who reviewed the grant.</summary>
    [Id(15)] public string? ReviewedBy { get; init; }

    /// <summary>When the grant was reviewed.</summary>
    [Id(16)] public DateTimeOffset? ReviewedAt { get; init; }

    /// <summary>The auditor's review comment.</summary>
    [Id(17)] public string? Notes { get; init; }

    /// <summary>The run of an emergency change that an on-call engineer made without approval; null for a regular break-glass grant.</summary>
    [Id(18), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public SessionId? SessionId { get; init; }

    /// <summary>The approvers that the emergency change bypassed.</summary>
    [Id(19), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> NotAsked { get; init; }

    /// <summary>Whether this is an emergency login that root issued for the person in <c>requested_by</c> (additive).</summary>
    [Id(420), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsLogin { get; init; }

    /// <summary>The admin who withdrew or rejected the request before it was confirmed. Its state is then <c>expired</c> (additive).</summary>
    [Id(1470), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? DeclinedBy { get; init; }

    /// <summary>Whether the grant was activated and has not been reviewed yet.</summary>
    [JsonIgnore]
    public bool IsAwaitingReview => ConfirmedAt is not null && State is BreakGlassState.Active or BreakGlassState.Expired && ReviewedAt is null;

    /// <summary>Returns the grant in the expired state if its deadline has passed, even when the expiry has not been stored yet.</summary>
    public BreakGlassItem ExpireIfDue(DateTimeOffset now) =>
        State is BreakGlassState.Requested or BreakGlassState.Active && (ExpiresAt <= now || ClockCorrection.IsFarAhead(RequestedAt, now))
            ? this with { State = BreakGlassState.Expired }
            : this;
}
