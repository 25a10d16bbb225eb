using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks;

/// <summary>A session that someone wants to start or preview.</summary>
[GenerateSerializer, Alias("cavra.plan-request"), Immutable]
public sealed record PlanRequest
{
    /// <summary>Who asks.</summary>
    [Id(0)] public required Actor Actor { get; init; }

    /// <summary>The ticket; used to derive the runbook when none is named.</summary>
    [Id(1)] public required string TicketId { get; init; }

    /// <summary>The runbook, if named.</summary>
    [Id(2)] public string? RunbookId { get; init; }

    /// <summary>The profile.</summary>
    [Id(3)] public required EnvironmentProfile EnvironmentProfile { get; init; }

    /// <summary>The mode asked for; policy's default when null.</summary>
    [Id(4)] public ValidationMode? ValidationMode { get; init; }

    /// <summary>The inputs, each as JSON text.</summary>
    [Id(5)] public ImmutableSortedDictionary<string, string> InputsJson { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>Plan everything but the work: each step starts nothing that does anything.</summary>
    [Id(6)] public bool Shadow { get; init; }

    /// <summary>Whether no profile was named: the strictest of the runbook's only environment is taken.</summary>
    [Id(7)] public bool DerivesProfile { get; init; }

    /// <summary>Text of a runbook that is not stored, to be planned in place of a stored one; for previews only.</summary>
    [Id(8)] public string? Draft { get; init; }

    /// <summary>One decision covers every step that is known before the start.</summary>
    [Id(9)] public bool ApproveOnce { get; init; }

    /// <summary>A command that somebody gives by hand, in place of a runbook.</summary>
    [Id(10)] public AdHocCommand? Command { get; init; }

    /// <summary>Why the person on call makes the change alone; null when others are asked.</summary>
    [Id(11)] public string? Emergency { get; init; }

    /// <summary>What asks and why: requirements may want it said. Null for a person who says nothing.</summary>
    [Id(12)] public SessionOrigin? Origin { get; init; }

    /// <summary>Only the steps run that are proven to read; the others stand in the plan as left out.</summary>
    [Id(13)] public bool OnlyReads { get; init; }
}

/// <summary>
/// The plan, or the refusal. A preview shows both: a plan that cannot start still has its sheet, with <see cref="Problems"/>.
/// </summary>
[GenerateSerializer, Alias("cavra.plan-reply"), Immutable]
public sealed record PlanReply
{
    /// <summary>The plan; null when not even a sheet can be made (no such runbook, bad inputs).</summary>
    [Id(0)] public SessionPlan? Plan { get; init; }

    /// <summary>Why it may not start, the answer's code first; empty when it may.</summary>
    [Id(1)] public ImmutableArray<Refusal> Problems { get; init; } = [];

    /// <summary>Per gate of the plan: who may decide it, from the directory less the requester.</summary>
    [Id(2)] public ImmutableArray<ImmutableArray<string>> EligiblePerGate { get; init; } = [];

    /// <summary>The controls of the sandbox profile, by name.</summary>
    [Id(3)] public ImmutableArray<string> Controls { get; init; } = [];

    /// <summary>The plan's hosts with their labels; default when there are too many to keep, or a silo of an earlier release planned.</summary>
    [Id(4)] public ImmutableArray<LabelledHosts> Hosts { get; init; }
}
