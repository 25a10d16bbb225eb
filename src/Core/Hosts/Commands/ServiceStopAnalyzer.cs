using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Programs;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>Finds the commands that stop a service, which may then write its files.</summary>
public static class ServiceStopAnalyzer
{
    /// <summary>Lists what the step does to units, containers and Compose projects, even if it cannot be undone.</summary>
    public static IEnumerable<HostChangeItem> ListServices(PlannedStep step)
    {
        if (step is not { IsChange: true, Undo: null, Hosts.IsDefaultOrEmpty: false })
            return [];
        return HostCommandAnalyzer.ListKnownOperations(step).Where(operation => operation.Kind == HostOperationKind.Service)
            .Concat(ListDeletedProjects(step))
            .Select(operation => new HostChangeItem(HostChangeItem.Service, operation.Target, operation.Name, operation.Source));
    }

    /// <summary>Returns whether the preview of a later step is checked before this one. A restart matters only for a diff.</summary>
    public static bool IsStopFor(PlannedStep step, PlannedStep later)
    {
        if (later.HostChange?.Probe is not null)
            return ServiceIntent.ListStopped(ListServices(step)).Count > 0;
        return ListServices(step).Any(item => EndsProcess(item.Name))
            || HostCommandAnalyzer.ReadMatches(step.Command).Calls.Any(call => call.IsSignal);
    }

    /// <summary>Returns whether the step stops the service, or has a call that appears to, such as <c>/etc/init.d/web stop</c>.</summary>
    /// <param name="service">The name without <c>.service</c>.</param>
    public static bool MayStop(PlannedStep step, string service)
    {
        if (ListServices(step).Any(item => item.Name == "stop" && ServiceIntent.RemoveSuffix(item.Target) == service))
            return true;
        if (HostCommandAnalyzer.AnalyzeWithTrees(step).Problem is null)
            return false;
        var changes = HostCommand.Read(step.Command, []).Statements.Where(statement => !statement.IsRead);
        return changes.Select(statement => statement.Call).OfType<ProgramCall>().Any(call => AppearsToStop(call, service));
    }

    /// <summary>Returns whether a command changes files after it has stopped a service itself.</summary>
    public static bool ChangesFilesAfterStop(IEnumerable<HostOperation> operations) => operations
        .SkipWhile(operation => operation.Kind != HostOperationKind.Service || !EndsProcess(operation.Name))
        .Any(operation => operation.ChangesFiles);

    /// <summary>Returns whether the step does nothing but stop services and download images.</summary>
    public static bool OnlyStopsOrPulls(PlannedStep step) =>
        HostCommandAnalyzer.AnalyzeWithTrees(step) is { Problem: null } effects && effects.Operations.All(
            operation => operation is { Kind: HostOperationKind.EnterDirectory } or { Kind: HostOperationKind.Service, Name: "stop" or "pull" });

    private static bool AppearsToStop(ProgramCall call, string service)
    {
        var names = call.Arguments.Add(call.Name).Select(word => ServiceIntent.RemoveSuffix(Path.GetFileName(word.Text))).ToList();
        return names.Contains("stop") && names.Contains(service);
    }

    private static bool EndsProcess(string verb) => verb is "stop" or "restart";

    /// <summary>A <c>down</c> that deletes volumes or images is no known operation.</summary>
    private static IEnumerable<HostOperation> ListDeletedProjects(PlannedStep step)
    {
        var calls = HostCommandAnalyzer.ReadMatches(step.Command).Calls;
        var last = calls.Select(call => call.Compose).LastOrDefault(call => call is { Verb: "up" or "down" });
        if (last is null || !(last.DeletesVolumes || last.Has("--rmi")))
            return [];
        var entered = HostCommandAnalyzer.ListKnownOperations(step).LastOrDefault(operation => operation.Kind == HostOperationKind.EnterDirectory);
        return [DockerProgram.CreateProjectOperation(last, entered?.Target ?? step.WorkingDirectory)];
    }
}
