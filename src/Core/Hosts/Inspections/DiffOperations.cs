using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Hosts.Operations.HostOperationKind;

namespace Cavra.Actors.Hosts.Inspections;

/// <summary>Selects the operations of a command whose result an inspection can calculate.</summary>
public static class DiffOperations
{
    /// <summary>The action of an item that only the host can resolve to paths.</summary>
    internal const string MatchAction = "match";

    /// <summary>A loop's script assigns each item to the same variable in a subshell, so its paths are known only item by item.</summary>
    public static ImmutableArray<HostOperation> List(PlannedStep step) => step is { Loop: not null, Command.Shell: true }
        ? [.. HostCommand.Read(step.Command, []).SplitSubshells(HostPaths.MaxItems).SelectMany(item => ListForCommand(step, item))]
        : ListForCommand(step, step.Command);

    /// <summary>Returns whether the command also does something that <see cref="List"/> omits because it cannot be calculated.</summary>
    public static bool HasUnknownPart(PlannedStep step) => HostCommandAnalyzer.AnalyzeForUndo(step, step.Command, []).Problem is not null;

    /// <summary>Returns whether the operation puts lines into a file. An editor's patch is its own diff.</summary>
    public static bool WritesText(HostOperation operation) =>
        operation is { Kind: Edit or Write, Edit: null, Content: { Text.Length: > 1 } or { Files.IsEmpty: false } or { Filters.IsEmpty: false } };

    internal static IEnumerable<HostChangeItem> ListItems(HostOperation operation)
    {
        var read = HostChangeItems.ListRead(operation);
        if (!operation.IsExpandedOnHost)
            return HostChangeItems.ListSaved(operation).Concat(read);
        return read.Select(item => item.Action == "read" ? item with { Action = MatchAction } : item).Append(new(MatchAction, operation.Target));
    }

    private static ImmutableArray<HostOperation> ListForCommand(PlannedStep step, StepCommand command)
    {
        var effects = HostCommandAnalyzer.AnalyzeForUndo(step, command, []);
        return effects.IsExpandedOnHost
            ? effects.Operations.RemoveAll(operation => operation.Kind is not (Edit or Write or MakeDirectory or Touch))
            : effects.Operations;
    }
}
