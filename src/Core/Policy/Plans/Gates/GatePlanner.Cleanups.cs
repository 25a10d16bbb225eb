using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Gates;

/// <summary>Has the cleanups approved with the first change, so that none waits for an approver after a failure.</summary>
internal sealed partial class GatePlanner
{
    private List<(PlannedStep Planned, RunbookStep Step)> _cleanups = [];
    private List<int> _firstChanges = [];

    /// <summary>A cleanup whose command is not known when the first change is approved, or null.</summary>
    public PlannedStep? LateCleanup { get; private set; }

    private void SetCleanupsAside()
    {
        var changes = steps.Select(s => s.Planned).Where(step => step is { IsChange: true, EnforceReadOnly: false, IsCleanup: false }).ToList();
        var conditional = changes.TakeWhile(step => step.Condition is not null).Count();
        _firstChanges = [.. changes.Take(conditional + 1).Select(step => step.Number)];
        _cleanups = steps.FindAll(IsSetAside);
        steps.RemoveAll(IsSetAside);

        bool IsSetAside((PlannedStep Planned, RunbookStep Step) s) =>
            s.Planned.IsCleanup && _firstChanges.Exists(number => number < s.Planned.Number);
    }

    /// <summary>Returns the cleanups if the gate precedes and covers a change that can be the first to run.</summary>
    private List<(PlannedStep Planned, RunbookStep Step)> ListCleanups(IEnumerable<(PlannedStep Planned, RunbookStep Step)> covered, int beforeStep)
    {
        if (_cleanups.Count == 0 || !covered.Any(s => s.Planned.Number >= beforeStep && _firstChanges.Contains(s.Planned.Number)))
            return [];
        var later = _cleanups.FindAll(s => s.Planned.Number > beforeStep);
        LateCleanup ??= later.Find(s => FindLastDependency(s.Planned) >= beforeStep).Planned;
        return later;
    }
}
