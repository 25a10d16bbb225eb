using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Pairs a step that starts something with the earlier step that stopped it.</summary>
internal static class ServiceStopFinder
{
    /// <summary>Also recognizes any two steps whose rollbacks are each other's commands, such as a drain and its end.</summary>
    public static bool IsStoppedBy(PlannedStep start, PlannedStep stop)
    {
        var repeatsStop = start.Rollback!.Command.Argv.SequenceEqual(stop.Command.Argv, StringComparer.Ordinal);
        if (repeatsStop && !start.Command.Argv.SequenceEqual(stop.Command.Argv, StringComparer.Ordinal))
            return true;
        return ServiceIntent.ListStarted(ListItems(start)).Overlaps(ServiceIntent.ListStopped(ListItems(stop)));
    }

    private static IEnumerable<HostChangeItem> ListItems(PlannedStep step) =>
        step.HostChange?.Items ?? HostCommandAnalyzer.Analyze(step, step.Command).Operations.SelectMany(HostChangeItems.ListSaved);
}
