using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Undo;

/// <summary>
/// Keeps an undo from bringing back an older change that has been undone since. The state before the newer change still includes it. For files,
/// the host decides this from its saved copies.
/// </summary>
/// <param name="undos">The undo runs of any ticket.</param>
/// <param name="sources">The runs that they reverse.</param>
internal sealed class RevivedChangeFinder(IReadOnlyList<Session> undos, IReadOnlyList<Session> sources)
{
    private readonly List<(SessionId Undo, DateTimeOffset? Time, RunChange Change)> _undone =
    [
        .. from undo in undos
           from step in undo.Plan.Steps
           where undo.Steps[step.Number - 1].State == StepState.Succeeded || EmptyUndoRules.WasNeedless(undo, step)
           from undone in UndoneSteps.ListForStep(step)
           join run in sources on undone.Run equals run.Id
           from number in undone.Steps
           let time = undo.Steps[step.Number - 1].CompletedAt ?? undo.CompletedAt
           select (undo.Id, time, new RunChange(run, run.Plan.Steps[number - 1], ListHosts(step))),
    ];

    /// <summary>Returns why the change must stay, or null.</summary>
    public string? FindProblem(RunChange change) => ListOlderChanges(change)
        .Where(older => RepeatsCommand(change.Step, older.Change.Step) || RestoresServiceState(change.Step, older.Change.Step))
        .Select(older => $"its undo would bring back {older.Change.Label}, which run {older.Undo} has undone")
        .FirstOrDefault();

    /// <summary>The events tell whether both changes concern the same Kubernetes objects. For rows, only the worker can tell.</summary>
    public UndoPart AddEarlierUndo(UndoPart part, IEnumerable<RunChange> changes)
    {
        if (part.IsWritten)
            return part;

        var saved = part.Undo.ListSavedSteps().Select(step => (step.Run, step.Step)).ToHashSet();
        var related = (
            from change in changes
            where change.Hosts is [null] && saved.Contains((change.Run.Id, change.Step.Number))
            from older in ListOlderChanges(change)
            let shared = ChangedObjectFold.FindShared(change, older.Change)
            where shared is not { IsEmpty: true }
            select (older.Undo, Shared: shared)).ToList();
        if (related.Count == 0)
            return part;

        ImmutableArray<string> objects = related.TrueForAll(entry => entry.Shared is not null)
            ? [.. related.SelectMany(entry => entry.Shared!).Distinct(StringComparer.Ordinal)]
            : default;
        return part with { Undo = part.Undo with { EarlierUndo = related[0].Undo, SharedObjects = objects } };
    }

    private IEnumerable<(SessionId Undo, RunChange Change)> ListOlderChanges(RunChange change) =>
        from older in _undone
        where older.Time > change.StartedAt && older.Change.Run.Id != change.Run.Id && change.Follows(older.Change)
        where change.Places.Intersect(older.Change.Places, StringComparer.Ordinal).Any()
        select (older.Undo, older.Change);

    private static ImmutableArray<string?> ListHosts(PlannedStep step) =>
        [.. step.HostNames.DefaultIfEmpty()];

    private static bool RepeatsCommand(PlannedStep step, PlannedStep older) =>
        step.Rollback is { Automatic: false } rollback && rollback.Command.Argv.SequenceEqual(older.Command.Argv, StringComparer.Ordinal)
        && !rollback.Command.Argv.SequenceEqual(step.Command.Argv, StringComparer.Ordinal);

    /// <summary>Returns whether the step only reverses what the older one did to services.</summary>
    private static bool RestoresServiceState(PlannedStep step, PlannedStep older)
    {
        if (!HostChangeRules.IsRestoredOnHosts(step) || step.HostChange!.Items.Any(item => item.IsChangedPath))
            return false;
        var earlier = ListServiceActions(older);
        return ListServiceActions(step) is [_, ..] actions
            && actions.TrueForAll(action => earlier.Contains((action.Service, GetOpposite(action.Verb))) && !earlier.Contains(action));
    }

    private static List<(string Service, string Verb)> ListServiceActions(PlannedStep step) =>
    [
        .. from item in step.HostChange?.Items ?? []
           where item.Action == HostChangeItem.Service
           select (ServiceIntent.RemoveSuffix(item.Target), item.Name),
    ];

    private static string GetOpposite(string verb) => verb switch
    {
        "start" or "restart" => "stop",
        "stop" => "start",
        "enable" => "disable",
        "disable" => "enable",
        _ => "",
    };
}
