using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Has the cleanups approved with the first change, so that none waits for an approver after a failure.</summary>
internal sealed partial class GatePlanner
{
    private List<(PlannedStep Planned, RunbookStep Step)> _cleanups = [];
    private int _firstChange;

    /// <summary>A cleanup whose command is not known when the first change is approved, or null.</summary>
    public PlannedStep? LateCleanup { get; private set; }

    private void SetCleanupsAside()
    {
        _firstChange = steps.Find(s => s.Planned is { IsChange: true, EnforceReadOnly: false, IsCleanup: false }).Planned?.Number ?? int.MaxValue;
        _cleanups = steps.FindAll(s => s.Planned.IsCleanup && s.Planned.Number > _firstChange);
        steps.RemoveAll(s => s.Planned.IsCleanup && s.Planned.Number > _firstChange);
    }

    /// <summary>Returns the cleanups if the gate precedes the first change and covers it.</summary>
    private List<(PlannedStep Planned, RunbookStep Step)> ListCleanups(IEnumerable<(PlannedStep Planned, RunbookStep Step)> covered, int beforeStep)
    {
        if (_cleanups.Count == 0 || beforeStep > _firstChange || covered.All(s => s.Planned.Number != _firstChange))
            return [];
        LateCleanup ??= _cleanups.Find(s => FindLastDependency(s.Planned) >= beforeStep).Planned;
        return _cleanups;
    }
}
