namespace Cavra.Actors.Targets;

/// <summary>A planned step's target. It is a copy of the inventory entries, so that the step reaches exactly the approved target.</summary>
public interface IPlannedTarget
{
    /// <inheritdoc cref="IInventoryTarget.Kind"/>
    string Kind { get; }

    /// <summary>Lists the inventory entries. Only hosts come in groups.</summary>
    IEnumerable<StepTarget> ListEntries();
}
