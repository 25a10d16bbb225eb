using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Undo;

/// <summary>Optionally narrows down when undoing one change past another could lose data. Without these rules, it always could.</summary>
internal interface IUndoRiskRules
{
    /// <summary>Returns whether the automatic rollback would remove a copy of data, such as a backup, whose original may be gone.</summary>
    bool MayHoldOnlyCopy(PlannedStep step);

    /// <summary>Returns whether two steps on one target may change the same object, so that the older cannot be undone alone.</summary>
    bool MayShareObjects(PlannedStep step, PlannedStep other);

    /// <summary>Returns whether a change leaves the target's data as it is, so that it cannot depend on an earlier one.</summary>
    bool IsMaintenance(PlannedStep step);

    /// <summary>Lists where the step's automatic rollback would remove what the step wrote.</summary>
    IEnumerable<string> ListWrittenPlaces(PlannedStep step);
}
