using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Uses;

/// <summary>
/// Finds the runbooks that each step was included from. The stored form does not record them, and adding them would change its digest, so
/// this follows the <c>use</c> steps in the source of each version.
/// </summary>
/// <param name="composed">The runbook with the steps of the runbooks that it uses.</param>
/// <param name="usedVersions">The versions in <see cref="Runbook.Uses"/>, except those that were deleted.</param>
public sealed class UsedStepTracer(Runbook composed, IEnumerable<RunbookDocument> usedVersions)
{
    private readonly Dictionary<(string Id, int Version), Runbook?> _written = usedVersions.ToDictionary(
        document => (document.RunbookId, document.Version), RunbookLoader.ReadAsWritten);

    /// <summary>
    /// Marks each step with its sources, and the arguments that are optional there. If a source is missing, every step counts as included
    /// from every used runbook.
    /// </summary>
    /// <param name="document">The composed runbook's own version.</param>
    public Runbook MarkSteps(RunbookDocument document)
    {
        var stepCount = composed.EnumerateAllSteps().Count();
        var traced = new Queue<ImmutableArray<SourceRunbook>>();
        var isTraced = TryTrace(RunbookLoader.ReadAsWritten(document), [], traced) && traced.Count == stepCount;
        ImmutableArray<SourceRunbook> all = [.. composed.Uses.Select(ToSource).Distinct()];

        return composed with
        {
            Prechecks = Mark(composed.Prechecks),
            Steps = Mark(composed.Steps),
            Postchecks = Mark(composed.Postchecks),
            OptionalInputs = composed.OptionalInputs.Union(ListOptionalArguments()),
        };

        ImmutableArray<RunbookStep> Mark(ImmutableArray<RunbookStep> steps) =>
            [.. steps.Select(step => step with { SourceRunbooks = isTraced ? traced.Dequeue() : all })];
    }

    private IEnumerable<string> ListOptionalArguments() =>
        from version in _written
        from name in version.Value?.OptionalInputs ?? []
        join argument in composed.Arguments on UsedRunbookInputBinder.DescribeInput(name, version.Key.Id) equals argument.Description
        select argument.Name;

    private bool TryTrace(Runbook? written, ImmutableArray<SourceRunbook> chain, Queue<ImmutableArray<SourceRunbook>> traced)
    {
        if (written is null || traced.Count > RunbookSchemaDefinition.MaxSteps)
            return false;
        foreach (var (_, step) in written.EnumerateAllSteps())
        {
            if (step.Use is not { } declared)
            {
                traced.Enqueue(chain);
                continue;
            }

            var through = chain.Select(source => source.RunbookId);
            var use = composed.Uses.FirstOrDefault(u => u.RunbookId == declared.RunbookId && through.SequenceEqual(u.Through));
            if (use is null || !TryTrace(_written.GetValueOrDefault((use.RunbookId, use.Version)), chain.Add(ToSource(use)), traced))
                return false;
        }

        return true;
    }

    private SourceRunbook ToSource(RunbookUse use)
    {
        // A deleted runbook has no owner, whereas that of an unreadable one is unknown.
        var isUnreadable = _written.TryGetValue((use.RunbookId, use.Version), out var written) && written is null;
        return new(use.RunbookId, use.Version, isUnreadable ? null : written?.Owner ?? "");
    }
}
