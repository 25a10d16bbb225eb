using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Sessions;

/// <summary>A session that somebody or something wants to start.</summary>
/// <param name="Request">Who asks for which runbook, with which inputs.</param>
public sealed record SessionAsk(PlanRequest Request)
{
    /// <summary>What asks and why; null for a person who gives no reason.</summary>
    public SessionOrigin? Origin { get; init; }

    /// <summary>The investigation or paused run that it belongs to.</summary>
    public SessionId? ParentId { get; init; }

    /// <summary>Whether it may only look, because its parent holds the targets.</summary>
    public bool OnlyLooks { get; init; }

    /// <summary>Under which key: a second start with the same mark within a day makes no second session.</summary>
    public IdempotencyMark? Idempotency { get; init; }

    /// <summary>The W3C trace id of what led to it.</summary>
    public string? TraceId { get; init; }

    /// <summary>Its span, as W3C <c>traceparent</c>.</summary>
    public string? Traceparent { get; init; }
}

/// <summary>How a start went: exactly one of view, refusal and earlier session is there.</summary>
public sealed record SessionStart
{
    /// <summary>The session, as it was after its first commit.</summary>
    public SessionView? View { get; init; }

    /// <summary>Why there is none.</summary>
    public Refusal? Refusal { get; init; }

    /// <summary>Whether a refusal came after the plan was made: from the session itself, or from its ticket.</summary>
    public bool IsPlanned { get; init; } = true;

    /// <summary>The session that the same mark started before.</summary>
    public SessionId? Earlier { get; init; }
}
