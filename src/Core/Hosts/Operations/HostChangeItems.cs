using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using static Cavra.Actors.Hosts.Operations.HostOperationKind;

namespace Cavra.Actors.Hosts.Operations;

/// <summary>Converts operations to the items that the scripts on a host save or inspect.</summary>
public static class HostChangeItems
{
    /// <summary>The displayed field that lists what an automatic rollback covers.</summary>
    public const string RestoredField = "restores";

    /// <summary>Lists what must be saved before the operation. <c>item</c> in <c>save.sh</c> defines the actions.</summary>
    public static IEnumerable<HostChangeItem> ListSaved(HostOperation operation)
    {
        if (operation.IsExpandedOnHost)
            return [ExpandedChangeItems.ToItem(operation)];
        var target = operation.Target;
        var source = operation.KeepsSourceLink ? operation.Source : "";
        var placement = new HostChangeItem("replace", target, operation.Name, source, operation.KeepsTargetLink);
        return operation.Kind switch
        {
            Write => [new("write", target)],
            Edit when operation.Has("L") => [new("edit", target)],
            Edit when operation.Name.Length > 0 => [new("replace", target), new("replace", target + operation.Name, Source: target)],
            Edit or Remove => [new("replace", target)],
            Copy => [placement with { Action = "copy" }],
            Install => [placement],
            // A later command can change the source through its new name.
            Move or HardLink => [new("replace", source), placement],
            Symlink => [placement with { Action = "symlink" }],
            MakeDirectory => [new("mkdir", target)],
            Touch or ChangeMode => [new("chmod", target)],
            ChangeOwner => [new(operation.Has("h") ? "replace" : "write", target)],
            EnterDirectory => [new("cd", target)],
            _ => [new(HostChangeItem.Service, target, operation.Name, operation.Source)],
        };
    }

    /// <summary>Lists what else a preview of the operation must know.</summary>
    internal static IEnumerable<HostChangeItem> ListRead(HostOperation operation)
    {
        IEnumerable<string> paths = operation.Kind switch
        {
            Copy or Install when !operation.IsExpandedOnHost => [operation.Source],
            Write when operation.Edit?.Source is { } source => [source],
            _ => operation.Content?.Files ?? [],
        };
        return paths.Where(path => !HostPaths.IsStepFile(path)).Select(path => new HostChangeItem("read", path))
            .Concat(new[] { operation.Account, operation.User }.OfType<string>().Select(name => new HostChangeItem("user", name)))
            .Concat(operation.Group is { Length: > 0 } group ? [new("group", group)] : []);
    }

    internal static IEnumerable<HostChangeItem> ListServices(PlannedHostChange change) =>
        change.Items.Where(item => item is { Action: HostChangeItem.Service, Name: not "daemon-reload" });

    /// <summary>Returns whether the step has an optional undo that no host has checked, and of which approvers are warned.</summary>
    public static bool IsUndoUnchecked(PlannedStep step) => step switch
    {
        { HostChange: not { IsUndoOptional: true } } or { Inspection.ChecksUndo: true } => false,
        { OfferedUndo: not null } => !HasRequiredDiff(step),
        _ => step is { Preview: null } and ({ Inspection: null } or { HostChange.IsExpandedOnHost: true }),
    };

    /// <summary>Returns whether the step starts only if hosts can save it, because its author has asked for a verified diff.</summary>
    public static bool HasRequiredDiff(PlannedStep step) => step is { Preview.IsAuto: true, HostChange: { Probe: null, IsDiffOptional: false } };

    /// <summary>Returns whether the step's undo covers whatever its wildcards match when the hosts save them.</summary>
    public static bool SavesMatches(PlannedStep step) => step is { SavesChanges: true, Undo: null, HostChange: { IsExpandedOnHost: true } change }
        && change.Items.Any(item => item.IsChangedPath && PathPatternReader.HasWildcard(item.Target + item.Source));

    /// <summary>
    /// Returns whether the command can reach a file that arrives after the saving. A diff or a compared list is checked before the saving, so
    /// only a call that is limited to its list cannot.
    /// </summary>
    public static bool MayMissLateFiles(PlannedStep step)
    {
        if (step is not { SavesChanges: true, HostChange: { } change })
            return false;
        if (change.Items.Any(ExpandedChangeItems.IsRecursive))
            return true;
        if (!SavesMatches(step))
            return false;
        return change.Probe is not { EstimatedCalls.IsEmpty: true } probe || HostCommandAnalyzer.ReadMatches(probe).Calls.Any(MayReachLateFiles);
    }

    /// <summary>Tells approvers what a step's automatic rollback covers.</summary>
    internal static ImmutableArray<string> Describe(PlannedStep step)
    {
        if (step is not { HostChange: { } change, SavesChanges: true })
            return [];
        return
        [
            .. change.Items.Where(item => item.IsChangedPath).SelectMany(ExpandedChangeItems.Describe).Distinct(StringComparer.Ordinal),
            .. ListServices(change).Select(DescribeService).Distinct(StringComparer.Ordinal),
            .. IsOnlyOffered(step) ? ["Only a requested undo restores these."] : Array.Empty<string>(),
            .. change.IsPartial ? ["Only these are restored. Any other effect of the step remains."] : Array.Empty<string>(),
            .. IsUndoUnchecked(step) ? ["If a host cannot save these, the command runs there without an undo."] : Array.Empty<string>(),
            .. MayMissLateFiles(step) ? ["A file that appears while the command starts is not saved."] : Array.Empty<string>(),
        ];
    }

    private static bool MayReachLateFiles(ProbeCall call) => call.Enforcement switch
    {
        MatchEnforcement.Limited => false,
        MatchEnforcement.Compared => call.Arguments.Any(word => word.HasWildcard),
        _ => true,
    };

    private static bool IsOnlyOffered(PlannedStep step) =>
        step is { Rollback.IsOnlyOffered: true } or { OfferedUndo: not null, HostChange: not null };

    private static string DescribeService(HostChangeItem item) => item switch
    {
        { IsContainer: true } => ContainerItems.Describe(item),
        { Name: HostChangeItem.Run } => $"the running configuration, by repeating {item.Target}",
        _ => $"the state of the service {item.Target}",
    };

    internal static string FormatItem(HostChangeItem item) => string.Join(
        ' ', new[] { item.Action, item.Target, item.Name, item.Source, item.KeepsLink ? "keep" : "follow" }.Select(ShellQuoting.QuoteAlways));

    internal static ImmutableArray<string> FormatForDigest(PlannedStep step) =>
    [
        .. step.HostChange is not { } change ? [] : change.Items.Select(FormatItem)
            .Append(FormattableString.Invariant($"{change.Account} {change.IsPartial} {change.LifetimeSeconds}")),
        .. step.HostChange is { IsDiffOptional: true } ? ["optional diff"] : Array.Empty<string>(),
        .. step.HostChange is { IsKeptAfterFailedRead: true } ? ["kept after a failed read"] : Array.Empty<string>(),
        .. step.HostChange is { IsExpandedOnHost: true } ? ["expanded on host"] : Array.Empty<string>(),
        .. step.HostChange is { IsUndoOptional: true } ? ["optional undo"] : Array.Empty<string>(),
        .. step.HostChange is { Level: > 0 and var level } ? [FormattableString.Invariant($"host-programs-{level}")] : Array.Empty<string>(),
        .. IsOnlyOffered(step) ? ["only offered"] : Array.Empty<string>(),
        .. (step.Undo?.ListRuns() ?? []).Select(run => $"undo {run.Format()}"),
        .. step.Undo is { Assumed.IsDefault: false } ? step.Undo.Assumed.Select(run => $"after {run.Format()}") : [],
        .. step.Undo is { Restarts.IsDefault: false } ? step.Undo.Restarts.Select(item => $"repeat {item.Name} {item.Target}") : [],
        .. step.Undo is { Staying.IsDefault: false } ? step.Undo.Staying.Select(later => $"keep {later.Format()}") : [],
    ];
}
