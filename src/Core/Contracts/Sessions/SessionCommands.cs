using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Sessions;

/// <summary>The base type for commands sent to a run. It carries the caller's identity and an optional idempotency key.</summary>
[GenerateSerializer, Alias("cavra.session-command"), Immutable]
public abstract record SessionCommand
{
    /// <summary>The caller, taken from the token.</summary>
    [Id(0)] public required Actor Actor { get; init; }

    /// <summary>The W3C trace ID of the request.</summary>
    [Id(1)] public string? TraceId { get; init; }

    /// <summary>The request's idempotency key and body digest, saved in the same transaction as the command's effect.</summary>
    [Id(2)] public IdempotencyMark? Idempotency { get; init; }

    /// <summary>
    /// The request's span, as a W3C <c>traceparent</c> value. The span of the create command starts the run's trace; the spans of other
    /// commands are linked to it.
    /// </summary>
    [Id(3)] public string? Traceparent { get; init; }

    /// <summary>Whether to reply with the brief form of the session.</summary>
    [Id(4)] public bool WantsBriefReply { get; init; }
}

/// <summary>An idempotency key with the body digest and route of the request that used it.</summary>
[GenerateSerializer, Alias("cavra.idempotency-mark"), Immutable]
public sealed record IdempotencyMark(string Key, string BodyDigest, string Route);

/// <summary>Starts a run whose ID the caller has already allocated.</summary>
[GenerateSerializer, Alias("cavra.create-session"), Immutable]
public sealed record CreateSession : SessionCommand
{
    /// <summary>The run's ticket.</summary>
    [Id(0)] public required string TicketId { get; init; }

    /// <summary>The plan to execute.</summary>
    [Id(1)] public required SessionPlan Plan { get; init; }

    /// <summary>Whether to use workers. If false, the run uses the in-process engine.</summary>
    [Id(2)] public bool UseWorkers { get; init; } = true;

    /// <summary>The ticket's active break-glass, if the run could not start without it.</summary>
    [Id(3)] public string? BreakGlass { get; init; }

    /// <summary>The trigger of the run and the reason given for it; null if a person started the run without a reason.</summary>
    [Id(4)] public SessionOrigin? Origin { get; init; }

    /// <summary>The inputs supplied for the runbook.</summary>
    [Id(5)] public GivenInputs? Inputs { get; init; }

    /// <summary>The facts besides the plan that policy can evaluate; null if unknown.</summary>
    [Id(6)] public RunFacts? Facts { get; init; }

    /// <summary>The parent investigation or paused run; null for a standalone run.</summary>
    [Id(7)] public SessionId? ParentId { get; init; }

    /// <inheritdoc cref="PlanReply.Estimates"/>
    [Id(600)] public ImmutableArray<PreviewEstimate> Estimates { get; init; }

    /// <summary>The scripts that the steps run from their folders. Default: none.</summary>
    [Id(601)] public ImmutableArray<StoredScript> Scripts { get; init; }
}

/// <summary>Votes on the pending approval that covers a step.</summary>
[GenerateSerializer, Alias("cavra.decide-step"), Immutable]
public sealed record DecideStep : SessionCommand
{
    /// <summary>Any step that the approval covers.</summary>
    [Id(0)] public required int StepNumber { get; init; }

    /// <summary>True to approve; false to reject.</summary>
    [Id(1)] public required bool Approved { get; init; }

    /// <summary>The voter's comment.</summary>
    [Id(2)] public string? Notes { get; init; }

    /// <summary>The role in which the voter acts. The voter must have this role.</summary>
    [Id(3)] public string? ApproverRole { get; init; }

    /// <summary>The ID of the approval task that the voter reviewed, if specified.</summary>
    [Id(4)] public ApprovalId? ApprovalId { get; init; }

    /// <summary>The digest that the voter reviewed, if specified.</summary>
    [Id(5)] public string? Digest { get; init; }

    /// <summary>The ticket's active break-glass, if an admin votes under one.</summary>
    [Id(6)] public string? BreakGlass { get; init; }

    /// <summary>The period of the grant that the voter gives, or null to decide only on this request.</summary>
    [Id(7)] public int? GrantSeconds { get; init; }

    /// <summary>Whether the voter also agreed to the request's <c>grant_extension</c>.</summary>
    [Id(550)] public bool ExtendsGrant { get; init; }

    /// <inheritdoc cref="ApprovalVote.SlackUser"/>
    [Id(560)] public string? SlackUser { get; init; }

    /// <inheritdoc cref="ApprovalVote.Basis"/>
    [Id(410)] public VoteBasis? Basis { get; init; }
}

/// <summary>Tells a paused run to resume, retry, roll back or cancel.</summary>
[GenerateSerializer, Alias("cavra.give-directive"), Immutable]
public sealed record GiveDirective(DirectiveKind Directive, string Reason) : SessionCommand
{
    /// <summary>Whether to refuse a resume directive that would skip a rejected step.</summary>
    [Id(0)] public bool FailIfRejected { get; init; }
}

/// <summary>Answers a manual step's question, or reports that the step could not be completed.</summary>
[GenerateSerializer, Alias("cavra.answer-step"), Immutable]
public sealed record AnswerStep : SessionCommand
{
    /// <summary>The number of the manual step.</summary>
    [Id(0)] public required int StepNumber { get; init; }

    /// <summary>The selected answer; optional if the question has only one.</summary>
    [Id(1)] public string? Answer { get; init; }

    /// <summary>The values that the user entered, by name.</summary>
    [Id(2)] public ImmutableSortedDictionary<string, string> Values { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>The reason the step could not be completed; null if it was completed.</summary>
    [Id(3)] public string? CouldNot { get; init; }

    /// <summary>An optional comment.</summary>
    [Id(4)] public string? Notes { get; init; }

    /// <summary>
    /// The question that the user is answering. A step can ask again after a retry or during its rollback. Null answers the step's current
    /// question.
    /// </summary>
    [Id(5)] public long? QuestionId { get; init; }
}

/// <summary>Pauses a run before its next step, or between the hosts of the current step.</summary>
[GenerateSerializer, Alias("cavra.pause-session"), Immutable]
public sealed record PauseSession(string Reason) : SessionCommand
{
    /// <summary>How much work to finish before pausing.</summary>
    [Id(1)] public PauseAt When { get; init; }
}

/// <summary>Cancels a run immediately. <paramref name="Backout"/> is true if the cancellation is part of an instance-wide backout.</summary>
[GenerateSerializer, Alias("cavra.cancel-session"), Immutable]
public sealed record CancelSession(string Reason, bool Backout = false) : SessionCommand
{
    /// <summary>Whether to refuse the cancellation unless the run is waiting for a worker or an approval.</summary>
    [Id(2)] public bool OnlyWhileWaiting { get; init; }

    /// <summary>Whether to refuse the cancellation once a step that can make changes has started.</summary>
    [Id(3)] public bool OnlyBeforeChanges { get; init; }

    /// <summary>Whether the requester, a target or a credential was removed. A run that has started a change then ignores the command.</summary>
    [Id(4)] public bool IsWithdrawal { get; init; }

    /// <summary>If set, the cancellation is refused unless the run is still in the pause that this event started.</summary>
    [Id(5)] public long? PauseEventId { get; init; }

    /// <summary>The run that will undo this one, and for which its locks are kept.</summary>
    [Id(6)] public SessionId? UndoRun { get; init; }
}

/// <summary>Rolls back one step, or all executed steps in reverse order.</summary>
[GenerateSerializer, Alias("cavra.rollback-session"), Immutable]
public sealed record RollBackSession(int? StepNumber, string Reason) : SessionCommand
{
    /// <summary>The conflict of an automatic rollback to overwrite, or null to overwrite none.</summary>
    [Id(2)] public string? AcceptedConflictId { get; init; }
}

/// <summary>Lets a waiting run take over the locks of paused runs. If it needs approval, the locks move only after that.</summary>
[GenerateSerializer, Alias("cavra.take-over-locks"), Immutable]
public sealed record TakeOverLocks(string Reason, bool IsEndConfirmed) : SessionCommand
{
    /// <summary>The locks to take over. The sender has checked that the caller may cancel their runs.</summary>
    [Id(2)] public ImmutableArray<LockTakeover> Takeovers { get; init; } = [];
}

/// <summary>Tells a paused run to release locks to the run <paramref name="Successor"/>, which sends this command.</summary>
[GenerateSerializer, Alias("cavra.yield-locks"), Immutable]
public sealed record YieldLocks(SessionId Successor, LockTakeover Takeover, string Reason) : SessionCommand;

/// <summary>The result of a command sent to a run.</summary>
[GenerateSerializer, Alias("cavra.session-reply"), Immutable]
public sealed record SessionReply
{
    /// <summary>The run's state after the command, or its unchanged state if the command was refused; null if the run does not exist.</summary>
    [Id(0)] public SessionView? View { get; init; }

    /// <summary>The reason the command was refused; null if it was accepted.</summary>
    [Id(1)] public Refusal? Refusal { get; init; }

    /// <summary>Whether this is the original response, replayed for a request with the same idempotency key and body.</summary>
    [Id(2)] public bool Replayed { get; init; }

    /// <summary>The run's own span, so that the request can link to it.</summary>
    [Id(3)] public string? Traceparent { get; init; }
}
