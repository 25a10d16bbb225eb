using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks.Targets;

/// <summary>
/// What planning needs from every kind of target. Everything else, such as previews and undo, is an optional interface in <see cref="Rules"/>.
/// </summary>
internal interface ITargetKind
{
    /// <inheritdoc cref="IInventoryTarget.Kind"/>
    string Name { get; }

    /// <summary>The implementations of the optional interfaces, which <see cref="TargetKinds.Find{T}(PlannedStep)"/> looks up.</summary>
    ImmutableArray<object> Rules { get; }

    bool AppliesTo(RunbookStep step);

    /// <summary>The other members get only the planned steps that this accepts. An omitted or refused one has no copy of its target.</summary>
    bool AppliesTo(PlannedStep step);

    /// <summary>Pins the target and its credentials in the plan. It is called for every step, because no other may use those credentials.</summary>
    PlannedStep Bind(PlannedStep planned, RunbookStep step, PlanningContext context);

    /// <summary>Describes how a worker reaches the step's target, and what the step locks there.</summary>
    TargetAccess DescribeAccess(PlannedStep step);

    /// <summary>Describes the step's target for an external policy engine, or returns null.</summary>
    TargetFacts? DescribeToPolicy(PlannedStep step);

    /// <summary>Returns the first change to the inventory that stops the step, or null.</summary>
    TargetChange? FindChange(PlannedStep step, RecheckScope scope);

    /// <summary>Returns null if the labels in the plan are current.</summary>
    RelabeledTarget? FindNewLabels(PlannedStep step, TargetInventory inventory);

    /// <summary>Directs a step that runs a finished step's written rollback at that step's target.</summary>
    RunbookStep AddRollbackTarget(RunbookStep undo, PlannedStep step);

    /// <summary>Lists the IDs of the credentials that an inventory entry of this kind refers to.</summary>
    IEnumerable<string> ListCredentialIds(IInventoryTarget target);
}
