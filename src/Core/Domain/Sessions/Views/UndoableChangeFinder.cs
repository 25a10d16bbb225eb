using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Runbooks.ReversibleChanges;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Finds the automatic changes that a finished run left in place, and groups them in the order of a rollback.</summary>
internal static class UndoableChangeFinder
{
    /// <summary>Returns when the first saved copy expires, or null if there is nothing to undo.</summary>
    public static DateTimeOffset? GetExpiry(Session session) => !session.Ended ? null : session.Plan.Steps.Where(step => IsUndoable(session, step))
        .Min(step => (session.Steps[step.Number - 1].StartedAt ?? session.StartedAt)?.AddSeconds(step.Rollback!.LifetimeSeconds));

    /// <summary>Returns null if the run is active or has no such changes.</summary>
    public static UndoableChanges? Find(Session session)
    {
        if (GetExpiry(session) is null)
            return null;
        var steps = RollbackStepSelector.SelectAllSteps(session).Select(number => session.Plan.Steps[number - 1])
            .Where(step => IsUndoable(session, step)).ToList();
        var byTarget = GroupSteps(session, steps).Select(group => (group.Host, Undo: CreateUndo(session, group.Host, [.. group.Steps])));
        var parts = byTarget.GroupBy(target => $"{string.Join(',', target.Undo.Steps)} {string.Join(',', target.Undo.ConfirmedSteps)}")
            .Select(group => CreatePart(session.Plan, group.First().Undo, [.. group.Select(target => target.Host).OfType<string>()]))
            .Select(part => part with { SkippedPreparations = SkippedPreparationFinder.Find(session, part) });
        var remaining = session.Plan.Steps.Where(step => session.Steps[step.Number - 1].MayHaveActed)
            .Where(step => step is { Rollback.Automatic: false } or { Rollback: null, Irreversible: true } or { Rollback: null, Locks: not [] });
        return new(session.Plan.Title, [.. parts], [.. remaining.Where(step => !step.IsRepeatableCheck).Select(step => step.Number)])
        {
            Runbook = new(session.Plan.RunbookId, session.Plan.RunbookVersion, Owner: null),
        };
    }

    /// <summary>Groups each target's steps, except those that must keep their place among the steps of other targets.</summary>
    private static List<(string? Host, List<int> Steps)> GroupSteps(Session session, List<PlannedStep> steps)
    {
        var groups = new List<(string? Host, List<int> Steps)>();
        var open = new Dictionary<(string? Host, ChangeKind Kind, string? Scope), List<int>>();
        foreach (var (index, step) in steps.Index())
        {
            var kind = ChangeKindRegistry.GetForStep(step);
            foreach (var host in ListHosts(session, step, kind))
            {
                var target = (host, kind, kind.GetUndoScope(step));
                if (!open.TryGetValue(target, out var group) || (group[^1] != steps[index - 1].Number && group.TrueForAll(MustKeepOrder)))
                    groups.Add((host, group = open[target] = []));
                group.Add(step.Number);
            }
        }

        return groups;

        bool MustKeepOrder(int number)
        {
            var step = session.Plan.Steps[number - 1];
            return ChangeKindRegistry.GetForStep(step).MustKeepUndoOrder(step);
        }
    }

    // Servers of earlier releases delete the saved objects when a run ends, and their plans have no lifetime.
    private static bool IsUndoable(Session session, PlannedStep step) =>
        step is { Rollback: { Automatic: true, LifetimeSeconds: > 0 }, EnforceReadOnly: false } && session.Steps[step.Number - 1].MayHaveActed;

    private static IEnumerable<string?> ListHosts(Session session, PlannedStep step, ChangeKind kind) =>
        !kind.IsRestoredPerHost ? [null] : [.. StepHostFold.ListChangedHosts(step, session.Steps[step.Number - 1]).Reverse()];

    private static PlannedUndo CreateUndo(Session session, string? host, ImmutableArray<int> steps) => new(
        session.Id,
        HostChangeRules.GetRunKey(session),
        steps,
        [.. steps.Where(number => host is not null && HostChangeRules.HasCertainlyStarted(session.Steps[number - 1], host))]);

    private static UndoPart CreatePart(SessionPlan plan, PlannedUndo undo, ImmutableArray<string> hosts) =>
        new(undo, hosts, [.. undo.Steps.Select(number => plan.Steps[number - 1] with { Hosts = default, HostValues = default, Terminal = null })]);
}
