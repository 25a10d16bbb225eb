namespace Cavra.Actors.Application.Removals;

/// <summary>The dependents of an item that is about to be removed.</summary>
/// <param name="HiddenCount">The number of other dependents, which the caller may not view.</param>
public sealed record RemovalPreview(ImmutableArray<RemovalDependent> Dependents, int HiddenCount)
{
    public static RemovalPreview FromDependents(IReadOnlyList<Dependent> found) => new(
        [.. found.Where(item => item.IsVisible).Select(item => new RemovalDependent(item.Kind, item.Name, item.IsWithdrawn))],
        found.Count(item => !item.IsVisible));
}

/// <summary>Something that depends on the item.</summary>
/// <param name="Kind">
/// <c>run</c>, <c>schedule</c>, <c>webhook</c>, <c>runbook</c>, <c>repository</c>, <c>grant</c>, <c>event</c> or a kind of target.
/// </param>
/// <param name="Name">Its name or ID.</param>
/// <param name="IsWithdrawn">Whether it is a waiting run that the removal cancels.</param>
public sealed record RemovalDependent(string Kind, string Name, bool IsWithdrawn);
