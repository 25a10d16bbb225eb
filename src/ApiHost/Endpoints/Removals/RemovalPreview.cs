namespace Cavra.Actors.ApiHost.Endpoints.Removals;

/// <summary>What depends on a target or credential.</summary>
/// <param name="HiddenCount">The number of other dependents, which the caller may not view.</param>
internal sealed record RemovalPreview(ImmutableArray<RemovalDependent> Dependents, int HiddenCount);

/// <summary>Something that uses a target or credential.</summary>
/// <param name="Kind"><c>run</c>, <c>schedule</c>, <c>webhook</c>, <c>runbook</c>, <c>repository</c> or a kind of target.</param>
/// <param name="Name">Its name or ID.</param>
/// <param name="IsWithdrawn">Whether it is a waiting run that the removal cancels.</param>
internal sealed record RemovalDependent(string Kind, string Name, bool IsWithdrawn);
