using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Sessions;

/// <summary>What people ask of a session. Carries who asks and, for repeats, the idempotency key.</summary>
[GenerateSerializer, Alias("cavra.session-command"), Immutable]
public abstract record SessionCommand
{
    /// <summary>Who asks, from the token.</summary>
    [Id(0)] public required Actor Actor { get; init; }

    /// <summary>The W3C trace id of the request.</summary>
    [Id(1)] public string? TraceId { get; init; }

    /// <summary>Key and body digest of the request, stored in the same transaction as its effect.</summary>
    [Id(2)] public IdempotencyMark? Idempotency { get; init; }

    /// <summary>The request's span as W3C <c>traceparent</c>: a creation's begins the session's trace, others are linked to it.</summary>
    [Id(3)] public string? Traceparent { get; init; }
}

/// <summary>An idempotency key with the digest of the body that came with it.</summary>
[GenerateSerializer, Alias("cavra.idempotency-mark"), Immutable]
public sealed record IdempotencyMark(string Key, string BodyDigest, string Route);

/// <summary>Start the session. Its number was allocated by the caller.</summary>
[GenerateSerializer, Alias("cavra.create-session"), Immutable]
public sealed record CreateSession : SessionCommand
{
    /// <summary>The ticket.</summary>
    [Id(0)] public required string TicketId { get; init; }

    /// <summary>What will run.</summary>
    [Id(1)] public required SessionPlan Plan { get; init; }

    /// <summary>False runs it on the in-process engine.</summary>
    [Id(2)] public bool UseWorkers { get; init; } = true;

    /// <summary>The break-glass in force for the ticket, when the session could not have been started without it.</summary>
    [Id(3)] public string? BreakGlass { get; init; }

    /// <summary>What asked and why; null for a person who gave no reason.</summary>
    [Id(4)] public SessionOrigin? Origin { get; init; }

    /// <summary>What the runbook was given.</summary>
    [Id(5)] public GivenInputs? Inputs { get; init; }

    /// <summary>What policy can judge the run by beside its plan; null when it is not known.</summary>
    [Id(6)] public RunFacts? Facts { get; init; }

    /// <summary>The investigation or paused run that it belongs to; null for a run of its own.</summary>
    [Id(7)] public SessionId? ParentId { get; init; }
}

/// <summary>Vote on the open gate that covers a step.</summary>
[GenerateSerializer, Alias("cavra.decide-step"), Immutable]
public sealed record DecideStep : SessionCommand
{
    /// <summary>Any step that the gate covers.</summary>
    [Id(0)] public required int StepNumber { get; init; }

    /// <summary>For or against.</summary>
    [Id(1)] public required bool Approved { get; init; }

    /// <summary>Why.</summary>
    [Id(2)] public string? Notes { get; init; }

    /// <summary>The role that the voter claims to act in; must be held.</summary>
    [Id(3)] public string? ApproverRole { get; init; }

    /// <summary>The task that the voter saw, if named.</summary>
    [Id(4)] public ApprovalId? ApprovalId { get; init; }

    /// <summary>The digest that the voter saw, if named.</summary>
    [Id(5)] public string? Digest { get; init; }

    /// <summary>The break-glass in force for the ticket, under which an admin votes.</summary>
    [Id(6)] public string? BreakGlass { get; init; }
}

/// <summary>Answer a paused session.</summary>
[GenerateSerializer, Alias("cavra.give-directive"), Immutable]
public sealed record GiveDirective(DirectiveKind Directive, string Reason) : SessionCommand;

/// <summary>Answer the question of a manual step, or say that it could not be done.</summary>
[GenerateSerializer, Alias("cavra.answer-step"), Immutable]
public sealed record AnswerStep : SessionCommand
{
    /// <summary>The step.</summary>
    [Id(0)] public required int StepNumber { get; init; }

    /// <summary>Which of the answers; may be absent where there is only one.</summary>
    [Id(1)] public string? Answer { get; init; }

    /// <summary>Values by name.</summary>
    [Id(2)] public ImmutableSortedDictionary<string, string> Values { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>Why it could not be done; null when it was.</summary>
    [Id(3)] public string? CouldNot { get; init; }

    /// <summary>What else there is to say.</summary>
    [Id(4)] public string? Notes { get; init; }

    /// <summary>The question that was read. A step can ask again after a retry, and for its rollback. Null: whichever the step asks now.</summary>
    [Id(5)] public long? QuestionId { get; init; }
}

/// <summary>Stop before the next step, and between the hosts of a step.</summary>
[GenerateSerializer, Alias("cavra.pause-session"), Immutable]
public sealed record PauseSession(string Reason) : SessionCommand
{
    /// <summary>How much is finished first.</summary>
    [Id(1)] public PauseAt When { get; init; }
}

/// <summary>End now; <paramref name="Backout"/> when the installation backs out.</summary>
[GenerateSerializer, Alias("cavra.cancel-session"), Immutable]
public sealed record CancelSession(string Reason, bool Backout = false) : SessionCommand
{
    /// <summary>Only while it waits for a worker or an approval; else it is refused.</summary>
    [Id(2)] public bool OnlyWhileWaiting { get; init; }
}

/// <summary>Take back one step, or all that ran in reverse.</summary>
[GenerateSerializer, Alias("cavra.rollback-session"), Immutable]
public sealed record RollBackSession(int? StepNumber, string Reason) : SessionCommand;

/// <summary>How a command ended.</summary>
[GenerateSerializer, Alias("cavra.session-reply"), Immutable]
public sealed record SessionReply
{
    /// <summary>The session after the command, or as it is when refused; null when there is no such session.</summary>
    [Id(0)] public SessionView? View { get; init; }

    /// <summary>Null when accepted.</summary>
    [Id(1)] public Refusal? Refusal { get; init; }

    /// <summary>True when the same key and body were seen before and this is the first answer again.</summary>
    [Id(2)] public bool Replayed { get; init; }

    /// <summary>The session's own span, for the request's link to it.</summary>
    [Id(3)] public string? Traceparent { get; init; }
}
