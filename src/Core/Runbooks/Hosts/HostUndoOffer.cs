using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Decides whether hosts save a change for an <see cref="OfferedUndo"/>. An offer never makes a step fail or ask for more.</summary>
internal static class HostUndoOffer
{
    /// <summary>Returns the step with its offer, or null if hosts cannot save all of its effects.</summary>
    /// <param name="planChange">Adds the step's <see cref="PlannedStep.HostChange"/>.</param>
    public static PlannedStep? TryAdd(PlannedStep step, RunbookStep source, PlanningRequest request, Func<PlannedStep, PlannedStep> planChange)
    {
        if (!request.CanOfferUndo(source) || !IsPlainChange(step, source) || !HostChangePlanner.CanSaveWithoutGuard(step, request))
            return null;
        var offered = planChange(step with { OfferedUndo = new(Reversal.Exact, (int)request.SavedCopyLifetime.TotalSeconds) });
        var change = offered.HostChange!;
        if (change.Items.Any(NamesSecret) || (offered.Loop is not null && !CanSaveEachItem(offered)))
            return null;
        if (change.Account is not null)
            offered = StepHostResolver.AddEscalation(offered, request.Inventory.Get<InventoryHost>());
        if (!offered.Credentials.Except(step.Credentials).All(use => request.HasCredential(use.Id)))
            return null;
        return offered with { HostChange = change with { IsUndoOptional = true } };
    }

    /// <summary>The steps of a nested loop take turns, so an undo could not reverse them step by step.</summary>
    private static bool IsPlainChange(PlannedStep step, RunbookStep source) =>
        step is { Connector: StepConnectorRegistry.DefaultWithHosts, Action: StepAction.Run, IsChange: true, EnforceReadOnly: false }
        && source.LoopKey is null
        && (step.Loop is null || step is { Loop.Item.Cwd: null, Template: null or { Command: null } });

    private static bool CanSaveEachItem(PlannedStep step)
    {
        HostChangeFiller.Fill(step with { Template = new() { FillsHostChange = true } }, out var problem);
        return problem is null;
    }

    private static bool NamesSecret(HostChangeItem item) =>
        string.Concat(item.Target, item.Name, item.Source).Contains(SecretStandIns.PlainWord, StringComparison.Ordinal);
}
