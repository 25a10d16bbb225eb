using Cavra.Actors.Access;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks;

/// <summary>A request to plan a run, either to start it or to preview it.</summary>
[GenerateSerializer, Alias("cavra.plan-request"), Immutable]
public sealed record PlanRequest
{
    /// <summary>The requester.</summary>
    [Id(0)] public required Actor Actor { get; init; }

    /// <summary>The ticket; used to derive the runbook when none is named.</summary>
    [Id(1)] public required string TicketId { get; init; }

    /// <summary>The runbook ID, if specified.</summary>
    [Id(2)] public string? RunbookId { get; init; }

    /// <summary>The environment profile.</summary>
    [Id(3)] public required EnvironmentProfile EnvironmentProfile { get; init; }

    /// <summary>The requested approval mode; null to use the policy's default.</summary>
    [Id(4)] public ValidationMode? ValidationMode { get; init; }

    /// <summary>The input values by name, each as JSON text.</summary>
    [Id(5)] public ImmutableSortedDictionary<string, string> InputsJson { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>Whether to plan a shadow run, in which everything happens as usual except that the steps do no work.</summary>
    [Id(6)] public bool Shadow { get; init; }

    /// <summary>Whether the request named no profile, so the planner selects it from the environment.</summary>
    [Id(7)] public bool DerivesProfile { get; init; }

    /// <summary>The text of an unsaved runbook to plan instead of a stored one. Allowed only for previews.</summary>
    [Id(8)] public string? Draft { get; init; }

    /// <summary>Whether a single approval covers all steps that are known before the run starts.</summary>
    [Id(9)] public bool ApproveOnce { get; init; }

    /// <summary>An ad hoc command to run instead of a runbook.</summary>
    [Id(10)] public AdHocCommand? Command { get; init; }

    /// <summary>The on-call engineer's reason for making an emergency change without approval; null for a regular run.</summary>
    [Id(11)] public string? Emergency { get; init; }

    /// <summary>
    /// The trigger of the run and the reason given for it, which policy may require. Null if a person starts the run without a reason.
    /// </summary>
    [Id(12)] public SessionOrigin? Origin { get; init; }

    /// <summary>Whether to run only the steps that are proven to be read-only. Other steps appear in the plan as skipped.</summary>
    [Id(13)] public bool OnlyReads { get; init; }

    /// <summary>With <see cref="DerivesProfile"/>, the environment to run in; null to use the runbook's only one.</summary>
    [Id(30)] public TargetEnvironment? Environment { get; init; }

    /// <summary>
    /// If the runbook has several environments, those among which its hosts and clusters decide. Unset to infer nothing from them.
    /// </summary>
    [Id(31)] public ImmutableArray<TargetEnvironment> InferAmong { get; init; }

    /// <summary>Whether Cavra generated the ticket. Only then can it have the reserved prefix.</summary>
    [Id(32)] public bool IsTicketGenerated { get; init; }

    /// <summary>Whether the run belongs to the requester's implicit investigation, whose ticket depends on the environment.</summary>
    [Id(33)] public bool UsesImplicitInvestigation { get; init; }

    /// <summary>Whether a prod-only runbook gets <c>prod-critical</c> under every preset, as a schedule without a profile expects.</summary>
    [Id(34)] public bool KeepsCriticalDefault { get; init; }

    /// <summary>The changes of a finished run to undo instead of running a runbook.</summary>
    [Id(35)] public UndoableChanges? Undo { get; init; }

    /// <summary>See <see cref="Schedules.Schedule.IsTicketAccepted"/>.</summary>
    [Id(530)] public bool IsTicketAccepted { get; init; }

    /// <summary>The hosts to leave out of each step that also selects others.</summary>
    [Id(560)] public ImmutableArray<string> SkippedHosts { get; init; }

    /// <summary>Whether the plan only shows future runs, so that a requirement's denial, such as a freeze, is a warning.</summary>
    [Id(561)] public bool IsForFutureRuns { get; init; }

    /// <summary>The schedule, webhook or grant for which the sealed values among the inputs were stored. Null if none can be used.</summary>
    [Id(1310)] public string? SecretOwner { get; init; }

    /// <summary>Whether the run gets only the previews and saved copies that its steps ask for, as under a standing approval.</summary>
    [Id(1400)] public bool OmitsDefaultProtection { get; init; }

    /// <summary>Returns the request with the ticket that it has in the selected environment.</summary>
    public PlanRequest WithTicketFor(TargetEnvironment environment) =>
        UsesImplicitInvestigation ? this with { TicketId = GeneratedTicket.ForInvestigation(Actor.Subject, environment) } : this;
}

/// <summary>
/// The result of planning a run. A plan that cannot start is still returned, together with its <see cref="Problems"/>, so that a preview
/// can show both.
/// </summary>
[GenerateSerializer, Alias("cavra.plan-reply"), Immutable]
public sealed record PlanReply
{
    /// <summary>The plan; null if none could be built, for example because the runbook does not exist or the inputs are invalid.</summary>
    [Id(0)] public SessionPlan? Plan { get; init; }

    /// <summary>The reasons the run cannot start; empty if it can. The first entry supplies the response's error code.</summary>
    [Id(1)] public ImmutableArray<Refusal> Problems { get; init; } = [];

    /// <summary>For each approval gate in the plan, the eligible approvers from the directory, excluding the requester.</summary>
    [Id(2)] public ImmutableArray<ImmutableArray<string>> EligiblePerGate { get; init; } = [];

    /// <summary>The names of the sandbox profile's controls.</summary>
    [Id(3)] public ImmutableArray<string> Controls { get; init; } = [];

    /// <summary>The plan's hosts and their labels. Unset if there are too many hosts.</summary>
    [Id(4)] public ImmutableArray<LabelledHosts> Hosts { get; init; }

    /// <summary>The runbook's settings that the plan does not follow.</summary>
    [Id(5)] public ImmutableArray<string> Warnings { get; init; }

    /// <summary>The scope of the plan, if the access list withholds the plan from the requester.</summary>
    [Id(20)] public AccessScope? DeniedScope { get; init; }

    /// <summary>Identifies the values of all inputs, including defaults.</summary>
    [Id(330)] public string? InputsDigest { get; init; }

    /// <summary>Null unless a standing approval with bounds could cover the plan.</summary>
    [Id(560)] public RunDefinition? Definition { get; init; }

    /// <summary>The inspections that are not part of the plan.</summary>
    [Id(600)] public ImmutableArray<PreviewEstimate> Estimates { get; init; }

    /// <summary>The names of the runbook's secret inputs, whose values must not be stored or shown.</summary>
    [Id(1310)] public ImmutableArray<string> SecretInputs { get; init; }

    /// <summary>Whether the plan was requested with <see cref="PlanRequest.OmitsDefaultProtection"/>.</summary>
    [Id(1400)] public bool OmitsDefaultProtection { get; init; }
}
