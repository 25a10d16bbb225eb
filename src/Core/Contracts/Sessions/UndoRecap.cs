using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>Whether a finished run can be undone.</summary>
/// <param name="Status">One of possible, partial, undone, expired, manual and impossible. The first two last until <c>undoable_until</c>.</param>
/// <param name="Label">The status for people.</param>
[GenerateSerializer, Alias("cavra.undo-recap"), Immutable]
public sealed record UndoRecap(string Status, string Label)
{
    public static readonly UndoRecap Possible = new("possible", "Can be undone");
    public static readonly UndoRecap Partial = new("partial", "Can be undone in part");
    public static readonly UndoRecap Expired = new("expired", "Can no longer be undone") { Detail = "because the saved copies have expired" };
    public static readonly UndoRecap Manual = new("manual", "No automatic undo") { Detail = "but the run has a written rollback" };
    public static readonly UndoRecap Impossible = new("impossible", "No undo") { Detail = "because Cavra saved no previous state" };

    /// <summary>Words that continue the label. Absent while an undo is possible.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Detail { get; init; }
}
