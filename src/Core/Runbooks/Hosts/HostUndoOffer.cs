using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Decides whether hosts save a change for an <see cref="OfferedUndo"/>. An offer never makes a step fail or ask for more.</summary>
internal static class HostUndoOffer
{
    /// <summary>Returns the step with its offer, or null if hosts cannot save all of its effects.</summary>
    /// <param name="planChange">Adds the step's <see cref="PlannedStep.HostChange"/>.</param>
    public static PlannedStep? TryAdd(PlannedStep step, RunbookStep source, PlanningRequest request, Func<PlannedStep, PlannedStep> planChange)
    {
        if (!request.CanOfferUndo(source) || !IsPlainChange(step) || !HostChangePlanner.CanSaveWithoutGuard(step, request))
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

    /// <summary>An item that cannot be saved fails its step, so all items of a loop must be known and checked in advance.</summary>
    private static bool IsPlainChange(PlannedStep step) =>
        step is { Connector: StepConnectorRegistry.DefaultWithHosts, Action: StepAction.Run, IsChange: true, EnforceReadOnly: false }
        && (step.Loop is null || (step.Template is null or { Command: null, Cwd: null } && !LoopItems.ListInnerOutputs(step).Any()));

    private static bool CanSaveEachItem(PlannedStep step)
    {
        if (!CanSave(step))
            return false;
        if (step.Loop!.Item.Cwd is null)
            return true;
        var single = step with { Template = step.Loop.Item };
        return LoopItems.List(step, host: null) is { IsDefault: false } items && items.Select(BindItem).All(CanSave);

        PlannedStep BindItem(string item) =>
            StepOutputSubstitution.SubstituteOutputs(single, [new(LoopItems.ValueName, item)], new("", 0, "", default));
    }

    private static bool CanSave(PlannedStep step)
    {
        HostChangeFiller.Fill(step with { Template = new() { FillsHostChange = true } }, out var problem);
        return problem is null;
    }

    private static bool NamesSecret(HostChangeItem item) =>
        string.Concat(item.Target, item.Name, item.Source).Contains(SecretStandIns.PlainWord, StringComparison.Ordinal);
}
