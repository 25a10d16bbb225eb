using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Journal;

/// <summary>Identifies one execution of a step or its rollback. A worker never runs the same key twice.</summary>
internal readonly record struct StepKey(AssignmentId Assignment, int Step, int Attempt, bool IsRollback)
{
    /// <summary>Formats the key. The result is also the idempotency key for reports about this execution.</summary>
    public override string ToString() => $"{Assignment}/{Step}/{Attempt}{(IsRollback ? "/rollback" : "")}";
}

/// <summary>The base type of the records in the step journal, one per line.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "t")]
[JsonDerivedType(typeof(PlanRecord), "plan")]
[JsonDerivedType(typeof(AssignedRecord), "assigned")]
[JsonDerivedType(typeof(ReleasedRecord), "released")]
[JsonDerivedType(typeof(IntentRecord), "intent")]
[JsonDerivedType(typeof(StartedRecord), "started")]
[JsonDerivedType(typeof(HostsRecord), "hosts")]
[JsonDerivedType(typeof(EndedRecord), "ended")]
[JsonDerivedType(typeof(ReportedRecord), "reported")]
internal abstract record JournalRecord;

/// <summary>Records a plan's steps once for all sessions that run it.</summary>
internal sealed record PlanRecord(string Digest, ImmutableArray<PlannedStep> Steps) : JournalRecord;

/// <summary>
/// Records that the worker accepted an assignment. The frame's steps are omitted if <see cref="AssignFrame.PlanDigest"/> identifies them.
/// </summary>
internal sealed record AssignedRecord(AssignFrame Frame) : JournalRecord;

/// <summary>Records that an assignment has ended on this worker, so its lines can be compacted away.</summary>
internal sealed record ReleasedRecord(AssignmentId Assignment) : JournalRecord;

/// <summary>Records that a command was accepted and its sandbox is being created. Nothing has run yet.</summary>
internal sealed record IntentRecord(StepKey Key, SessionId Session, string Digest) : JournalRecord
{
    /// <summary>The names of the target hosts, or null if there are none.</summary>
    public ImmutableArray<string>? Hosts { get; init; }
}

/// <summary>Records that a command is starting. After this record, the command may have run.</summary>
internal sealed record StartedRecord(StepKey Key) : JournalRecord;

/// <summary>Records per-host progress. Once a host appears in such a record, the command may have run on it.</summary>
internal sealed record HostsRecord(StepKey Key, ImmutableArray<HostProgress> Hosts) : JournalRecord;

/// <summary>Records that a step execution has finished, with its result.</summary>
internal sealed record EndedRecord(StepKey Key, StepResultFrame Result) : JournalRecord;

/// <summary>Records that the orchestrator has acknowledged a step execution's result.</summary>
internal sealed record ReportedRecord(StepKey Key) : JournalRecord;

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(JournalRecord))]
internal sealed partial class JournalJson : JsonSerializerContext;
