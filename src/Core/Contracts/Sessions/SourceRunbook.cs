namespace Cavra.Actors.Sessions;

/// <summary>A runbook from which a step was included, or whose change a step undoes.</summary>
/// <param name="RunbookId">The runbook's ID.</param>
/// <param name="Version">The version that contained the step.</param>
/// <param name="Owner">That version's owner: empty if it has none, and null if it is unknown.</param>
[GenerateSerializer, Alias("cavra.source-runbook"), Immutable]
public sealed record SourceRunbook(string RunbookId, int Version, string? Owner)
{
    /// <summary>Lists the source runbooks of the steps that are not omitted.</summary>
    public static IEnumerable<SourceRunbook> ListForSteps(IEnumerable<PlannedStep> steps) =>
        steps.Where(step => step is { Omitted: null, SourceRunbooks.IsDefault: false }).SelectMany(step => step.SourceRunbooks).Distinct();

    /// <summary>Returns the IDs of the steps' source runbooks, or a default array if there are none.</summary>
    public static ImmutableArray<string> ListIds(IEnumerable<PlannedStep> steps)
    {
        ImmutableArray<string> ids = [.. ListForSteps(steps).Select(source => source.RunbookId).Distinct(StringComparer.Ordinal)];
        return ids.IsEmpty ? default : ids;
    }
}
