using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Events;

/// <summary>Recorded when a change's target is inspected before its approval, unless a preview step does that.</summary>
internal sealed record InspectionStarted : MovingEvent
{
    public override string Type => EventTypes.InspectionStarted;

    /// <summary>The attempt under which the inspection's leases and certificates are recorded. The first is 9001.</summary>
    public required int Attempt { get; init; }

    /// <summary>The assignment of the worker that inspects.</summary>
    public required AssignmentId AssignmentId { get; init; }

    /// <summary>When the worker is considered lost without a result.</summary>
    public required DateTimeOffset ResultBy { get; init; }

    /// <summary>Set if an approved preview is repeated before or after an earlier step stops a service.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RecheckKind? Recheck { get; init; }

    /// <summary>For a recheck, the step that waits for it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? WaitingStep { get; init; }
}

/// <summary>Recorded for each part of an inspection's report. It is never output of the step's command.</summary>
internal sealed record InspectionOutput : SessionEvent
{
    public override string Type => EventTypes.InspectionOutput;

    /// <summary>The part's number, starting at 1.</summary>
    public required long StreamSeq { get; init; }

    /// <summary>The diff, list or warning, with secrets masked.</summary>
    public required string Data { get; init; }

    /// <summary>The host that the text is about.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Host { get; init; }

    /// <summary>The hosts whose inspection has started or ended.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<HostProgress> Hosts { get; init; }

    /// <summary>A request that the inspection sent to the step's cluster, as a read or a dry run.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public KubernetesRequestRecord? Request { get; init; }

    /// <summary>True if the text can show piped or uploaded data. Callers who may not read private output get a notice instead.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPrivate { get; init; }
}

/// <summary>Recorded when an inspection ends.</summary>
internal sealed record InspectionEnded : SessionEvent
{
    public override string Type => EventTypes.InspectionEnded;

    /// <summary>After <c>unknown</c>, the inspection is repeated when the run continues.</summary>
    public required StepOutcome Outcome { get; init; }

    /// <summary>Whether the report shows every effect of the command.</summary>
    public bool IsComplete { get; init; }

    /// <summary>The digest of the preview that a step on a single target is held to. Omitted for an estimate.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Effect { get; init; }

    /// <summary>Why the target cannot save the change.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UnsavedChange? Unsaved { get; init; }

    /// <summary>The results of checking a change.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ChangeFindings? Findings { get; init; }

    /// <summary>Whether the worker could not connect to a target.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsUnreachable { get; init; }

    /// <summary>Why the inspection failed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Detail { get; init; }
}
