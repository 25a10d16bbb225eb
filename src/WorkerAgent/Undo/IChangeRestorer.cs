using Cavra.Actors.WorkerAgent.Changes;

namespace Cavra.Actors.WorkerAgent.Undo;

/// <summary>The result of undoing the changes to one object.</summary>
/// <param name="Summary">One line that names the object and says what happened to it.</param>
/// <param name="Conflict">What restoring the object anyway would change, or empty if there is no conflict. Secret values are masked.</param>
internal sealed record RestoreResult(bool IsRestored, string Summary, string Conflict = "")
{
    /// <summary>Whether a retry would know no more than this attempt. The failure is then reported once, and its record is removed.</summary>
    internal bool IsFinal { get; init; }
}

/// <summary>Undoes the saved changes to single objects. <see cref="StepRestorer{TChange}"/> orders them and reports their conflicts.</summary>
internal interface IChangeRestorer<TChange> where TChange : ISavedChange
{
    /// <summary>What it restores, as a plural noun for messages.</summary>
    string ObjectsName { get; }

    /// <summary>Reads a record that <see cref="ISavedChange.Serialize"/> wrote.</summary>
    TChange Deserialize(byte[] content);

    /// <summary>
    /// Undoes the changes to one object, as far as they do not conflict with what somebody else has changed since. It must be idempotent, and
    /// must accept a change that was saved but never applied.
    /// </summary>
    /// <param name="changes">The changes, newest first.</param>
    /// <param name="acceptedConflict">An earlier <see cref="RestoreResult.Conflict"/> to overwrite. Any other conflict is reported.</param>
    /// <exception cref="TargetAccessException">The target cannot be used, so the rollback stops.</exception>
    Task<RestoreResult> RestoreAsync(ImmutableArray<TChange> changes, string? acceptedConflict, CancellationToken cancellationToken);
}
