namespace Cavra.Actors.Targets;

/// <summary>What a planned step acts on: a copy of its inventory entries, so that it reaches exactly what was approved.</summary>
public interface IPlannedTarget
{
    /// <inheritdoc cref="IInventoryTarget.Kind"/>
    string Kind { get; }

    /// <summary>Lists the inventory entries. Only hosts come in groups.</summary>
    IEnumerable<StepTarget> ListEntries();
}
