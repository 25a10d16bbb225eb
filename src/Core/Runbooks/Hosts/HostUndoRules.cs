using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Undoes a change to files and services from the copies that each host has saved (ADR 41).</summary>
internal sealed class HostUndoRules : IUndoRules
{
    public string ObjectsName => "files and services";

    /// <summary>Returns whether the step's automatic rollback may change what a service reads. That of another kind always may.</summary>
    public static bool RestoresContent(PlannedStep step) => step.HostChange?.Items.Any(item => item.IsChangedPath) ?? true;

    /// <summary>
    /// Returns whether the step's undo must stay in order with that of other targets, so that a load balancer still drains a server before it
    /// is restored. A service takes all of its host's earlier steps with it instead.
    /// </summary>
    public static bool MustKeepOrder(PlannedStep step) => step.HostChange is { HasServices: false };

    /// <summary>Returns whether undoing the step restarts or stops a service.</summary>
    public static bool InterruptsService(PlannedStep step) =>
        step.HostChange?.Items.Any(item => item is { Action: HostChangeItem.Service, Name: "restart" or "start" }) == true;

    /// <summary>Lists the paths that undoing the step restores, as far as the plan knows them.</summary>
    public static IEnumerable<string> ListRestoredPaths(PlannedStep step) =>
        step.HostChange?.Items.Where(item => item.IsChangedPath).Select(item => item.Target) ?? [];

    public string? FindProblem(RunbookStep step)
    {
        if (HostChangeSteps.IsPlaybook(step) && step.Files.IsEmpty)
            return "Cavra cannot tell which files a playbook changes. List them under 'files', or write a rollback command.";
        return null;
    }

    /// <summary><see cref="HostChangePlanner"/> denies such a step, because it also knows the declared files.</summary>
    public string? FindIrreversibleAction(AnalyzedCommand command) => null;

    public Reversal GetReversal(PlannedStep step)
    {
        if (step.HostChange is not { } change)
            return Reversal.Unknown;
        if (change.IsPartial || HostChangeItems.IsUndoUnchecked(step) || HostChangeItems.MayMissLateFiles(step))
            return Reversal.Partial;
        return HostChangeItems.ListServices(change).Any() ? Reversal.State : Reversal.Exact;
    }

    public string? GetScope(PlannedStep step) => step.HostChange?.Account;

    public RunbookStep AddUndoTarget(RunbookStep undo, UndoPart part) => undo with
    {
        Connector = StepFieldSchemas.GetDefaultConnector(part.Hosts),
        Hosts = part.Hosts,
        Become = part.Steps[0].HostChange?.Account,
    };
}
