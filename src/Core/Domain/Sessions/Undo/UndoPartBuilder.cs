using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Undo;

/// <summary>Groups changes into the steps of an undo, so that each target is previewed once and each service is activated once.</summary>
internal sealed class UndoPartBuilder
{
    private readonly List<Group> _groups = [];
    private readonly Dictionary<Target, Group> _open = [];

    /// <param name="changes">The changes to reverse, newest first.</param>
    /// <param name="canSkipRestarts">Whether to set <see cref="PlannedUndo.IsSelfContained"/>.</param>
    public static ImmutableArray<UndoPart> Build(List<RunChange> changes, List<LaterRestart> restarts, bool canSkipRestarts)
    {
        var builder = new UndoPartBuilder();
        var sorted = UndoOrder.Sort(changes);
        foreach (var (index, change) in sorted.Index())
        {
            foreach (var host in change.Hosts)
                builder.AddChange(change, host, sorted.ElementAtOrDefault(index - 1));
        }

        builder.AddRestarts(restarts);
        var written = changes.FindAll(change => change.IsWritten);
        var ages = changes.Index().ToDictionary(entry => entry.Item, entry => entry.Index);
        var alike = builder._groups.Select(group => (Group: group, Undo: CreateUndo(group, ages)))
            .Select(entry => entry with { Undo = entry.Undo with { IsSelfContained = canSkipRestarts && IsSelfContained(entry.Group, changes) } })
            .GroupBy(entry => FormatKey(entry.Group, entry.Undo), StringComparer.Ordinal);
        return [.. alike.Select(same => CreatePart([.. same.Select(entry => entry.Group)], same.First().Undo, written))];
    }

    private static bool IsSelfContained(Group group, List<RunChange> changes)
    {
        var hasServices = group.Restarts.Count > 0 || group.Changes.Exists(change => change.Step.HostChange is { HasServices: true });
        return hasServices && !group.IsWritten && !NeedlessRestartRules.MayAffect(changes.Except(group.Changes), group.Target.Host);
    }

    private void AddChange(RunChange change, string? host, RunChange? previous)
    {
        var target = new Target(host, change.Kind, TargetKinds.Find<IUndoRules>(change.Step)?.GetScope(change.Step));
        if (change.IsWritten)
        {
            // The rollback may touch the same rows or objects, so older changes cannot be restored ahead of it.
            if (host is null)
                _open.Remove(target);
            _groups.Add(new(target, change.Run) { Changes = { change } });
            return;
        }

        if (!_open.TryGetValue(target, out var group) || (group.Changes[^1] != previous && group.Changes.TrueForAll(MustKeepOrder)))
        {
            group = new(target, change.Run) { Previous = group };
            _open[target] = group;
            _groups.Add(group);
        }

        group.Changes.Add(change);
    }

    private static bool MustKeepOrder(RunChange change) => HostUndoRules.MustKeepOrder(change.Step);

    /// <summary>A restart joins its host's last group if that has the right user, and otherwise follows it.</summary>
    private void AddRestarts(List<LaterRestart> restarts)
    {
        foreach (var restart in restarts)
        {
            var target = new Target(restart.Host, restart.Source.Kind, restart.Operation.Account);
            var group = _groups.FindLast(other => other.Target.Host == restart.Host)!;
            if (group.Target != target || group.IsWritten)
            {
                group = new(target, group.Run);
                _groups.Add(group);
            }

            group.Restarts.Add(restart);
        }
    }

    private static PlannedUndo CreateUndo(Group group, Dictionary<RunChange, int> ages)
    {
        var runs = ListRuns(group.Changes.OrderBy(change => ages[change]), group.Target.Host);
        var newest = runs.FirstOrDefault() ?? new(group.Run.Id, HostChangeRules.GetRunKey(group.Run), [], []);
        var before = new List<RunChange>();
        for (var other = group.Previous; other is not null; other = other.Previous)
            before.AddRange(other.Changes);
        // A host finds the later steps of the same run by itself.
        var isKnownToHost = before.TrueForAll(change => change.Run.Id == newest.Run && change.Step.Number > newest.Steps[0]);
        var isOffered = group.Changes.Exists(change => change.Step is { OfferedUndo: not null, HostChange: null });
        var deletions = group.Changes.FindAll(change => change.DeletesKept);
        return new(newest.Run, newest.RunKey, newest.Steps, newest.ConfirmedSteps)
        {
            DeletesKept = isOffered ? [.. deletions.Select(change => change.SelectionId)] : default,
            Older = runs.Length > 1 ? runs[1..] : default,
            Assumed = isKnownToHost ? default : ListRuns(before.OrderBy(change => ages[change]), group.Target.Host),
            Restarts = group.Restarts.Count == 0 ? default : [.. group.Restarts.Select(restart => restart.Item).Distinct()],
        };
    }

    private static ImmutableArray<UndoneSteps> ListRuns(IEnumerable<RunChange> changes, string? host) =>
    [
        .. from run in changes.GroupBy(change => change.Run.Id)
           let confirmed = run.Where(change => host is not null && HostChangeRules.HasCertainlyStarted(change.Progress, host))
           select new UndoneSteps(run.Key, HostChangeRules.GetRunKey(run.First().Run), ListNumbers(run), ListNumbers(confirmed)),
    ];

    private static ImmutableArray<int> ListNumbers(IEnumerable<RunChange> changes) => [.. changes.Select(change => change.Step.Number)];

    /// <summary>Returns a text that is equal for the hosts that one step can restore.</summary>
    private static string FormatKey(Group group, PlannedUndo undo) => string.Join(
        '\n',
        group.Target.Scope,
        undo.IsSelfContained,
        string.Join(';', undo.ListRuns().Select(run => run.Format())),
        undo.Assumed.IsDefault ? "" : string.Join(';', undo.Assumed.Select(run => run.Format())),
        string.Join(';', group.Restarts.Select(restart => $"{restart.Source.Run.Id} {restart.Source.Step.Number} {restart.Item}")));

    private static UndoPart CreatePart(List<Group> groups, PlannedUndo undo, List<RunChange> written)
    {
        var group = groups[0];
        // The undo needs the approvers and the user of a restart that it repeats, but not the locks of its other hosts.
        var restarts = group.Restarts.Select(restart => restart.Source with
        {
            Step = restart.Source.Step with { HostChange = new() { Account = restart.Operation.Account, Items = [restart.Item] }, Targets = [] },
        });
        var sources = group.Changes.Concat(restarts).ToList();
        var part = new UndoPart(undo, [.. groups.Select(each => each.Target.Host).OfType<string>()], [.. sources.Select(RemoveHosts)])
        {
            IsWritten = group.IsWritten,
            Runbooks = [.. sources.Select(change => new SourceRunbook(change.Run.Plan.RunbookId, change.Run.Plan.RunbookVersion, null)).Distinct()],
        };
        if (group.Changes is [{ IsRepeated: true }])
            return part with { Undo = undo with { Steps = [], ConfirmedSteps = [] } };
        if (part.IsWritten || RepeatsNoRestart(part))
            return part;
        var skipped = sources.GroupBy(change => change.Run.Id).SelectMany(run => SkippedPreparationFinder.Find(
            run.First().Run,
            part with { Undo = undo with { Steps = ListNumbers(run) }, Steps = [.. run.Select(change => change.Step)] },
            ListNumbers(written.Where(change => change.Run.Id == run.Key))));
        return part with { SkippedPreparations = [.. skipped.Take(SkippedPreparationFinder.MaxSteps)] };
    }

    /// <summary>A host leaves a restarted service running if the whole undo restores nothing that it could read.</summary>
    private static bool RepeatsNoRestart(UndoPart part) => part.Undo.IsSelfContained && part.Steps.SelectMany(step => step.HostChange?.Items ?? [])
        .Where(item => item.IsChangedPath || item.Action == HostChangeItem.Service)
        .All(item => item is { Action: HostChangeItem.Service, Name: "restart" or "reload" or HostChangeItem.Run, IsContainer: false });

    private static PlannedStep RemoveHosts(RunChange change) => change.Step with
    {
        Hosts = default,
        HostValues = default,
        Terminal = null,
        Credentials = WrittenRollbackBuilder.ListDeclaredCredentials(change.Step),
    };

    private sealed record Target(string? Host, ITargetKind? Kind, string? Scope);

    /// <summary>What one step does on one target.</summary>
    private sealed record Group(Target Target, Session Run)
    {
        public List<RunChange> Changes { get; } = [];

        public List<LaterRestart> Restarts { get; } = [];

        /// <summary>The group that restores the same user's files on the host before this one.</summary>
        public Group? Previous { get; init; }

        public bool IsWritten => Changes is [{ IsWritten: true }];
    }
}
