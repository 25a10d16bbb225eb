using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>
/// An undo that a typed change gets without asking for one. The worker saves what it can, and never stops the command for that. Policy and
/// rollbacks treat the step as one without a rollback, and only a requested undo uses what was saved (ADR 37).
/// </summary>
/// <param name="Reversal">How much the undo is expected to take back.</param>
/// <param name="LifetimeSeconds">How long the saved objects are kept.</param>
[GenerateSerializer, Alias("cavra.offered-undo"), Immutable]
public sealed record OfferedUndo(Reversal Reversal, int LifetimeSeconds);

/// <summary>The results of checking a change, or its dry run.</summary>
[GenerateSerializer, Alias("cavra.change-findings"), Immutable]
public sealed record ChangeFindings
{
    /// <summary>A change that touches more namespaces locks its cluster.</summary>
    public const int MaxNamespaces = 100;

    public const int MaxSessions = 1000;

    /// <summary>Whether an undo can restore any of the changes.</summary>
    [Id(0), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool HasSaved { get; init; }

    /// <summary>What no undo can bring back.</summary>
    [Id(1), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Loss { get; init; }

    /// <summary>The created objects that can hold data, which an undo deletes only if its requester selects them.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Kept { get; init; }

    /// <summary>Why the command is certain to fail, so that no approval is requested.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Refusal { get; init; }

    /// <summary>Whether the pod that the command deletes belongs to a Deployment with another ready replica.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsSpareReplica { get; init; }

    /// <summary>Whether everything that the command deletes is a pod that has already ended.</summary>
    [Id(900), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool HasOnlyEndedPods { get; init; }

    /// <summary>The only namespaces that the dry run has touched. Omitted if the command may change anything in its cluster.</summary>
    [Id(901), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> Namespaces { get; init; }

    /// <summary>The ID of each database session that the SQL ends, followed by a space and a fingerprint. Omitted if there are none.</summary>
    [Id(902), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> Sessions { get; init; }
}
