using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Undo;

/// <summary>Tells the approvers of an undo about the later changes that it leaves in place.</summary>
internal sealed class UndoWarningFormatter(List<RunChange> undone)
{
    public const int MaxNamedChanges = 5;

    private readonly HashSet<string> _places = [.. undone.SelectMany(change => change.Places)];

    public IEnumerable<string> ListWarnings(List<RunChange> later)
    {
        var unnamed = later.ToList();
        foreach (var irreversible in later.Where(change => change.IsIrreversible).OrderByDescending(change => change.Position))
        {
            var removed = undone.FindAll(change => irreversible.Follows(change) && !ReloadDetector.IsRestartOrReload(change.Step));
            if (!irreversible.IsKnownIrreversible)
                removed.RemoveAll(change => !change.MayHoldOnlyCopy);
            if (removed.Count == 0)
                continue;
            var permanence = irreversible.FormatPermanence("cannot be undone");
            yield return $"This undo may remove the only copy of data. It reverses {FormatChanges(removed)}, although {FormatChange(irreversible)} {permanence} and may depend on it.";
            unnamed.Remove(irreversible);
            break;
        }

        if (unnamed.Count > 0)
            yield return $"These later commands are not reversed, so their effects stay live unless a preview warns otherwise: {FormatChanges(unnamed)}.";
    }

    private string FormatChanges(List<RunChange> changes)
    {
        var names = string.Join(", ", changes.OrderBy(change => change.Position).Take(MaxNamedChanges).Select(FormatChange));
        return changes.Count > MaxNamedChanges ? $"{names} and {changes.Count - MaxNamedChanges} more" : names;
    }

    private string FormatChange(RunChange change) =>
        CanName(change) ? $"{change.Label} ({AdHocRunbookBuilder.FormatStepName(change.Step.Name)})" : change.Label;

    /// <summary>Whoever sees the undo may have no access to another runbook, or to a run on other targets.</summary>
    private bool CanName(RunChange change)
    {
        if (undone.Exists(other => other.Run.Id == change.Run.Id))
            return true;
        var plan = change.Run.Plan;
        var places = plan.Steps.SelectMany(step => ActivationRules.ListPlaces(step).DefaultIfEmpty(""));
        return plan.RunbookId == AdHocCommand.RunbookId && plan.Steps.All(HasOnePlaceForAccess) && _places.IsSupersetOf(places);
    }

    private static bool HasOnePlaceForAccess(PlannedStep step) => !KubeStepRules.HasPartialAccess(step);
}
