using Cavra.Actors.WorkerAgent.Changes;

namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>The rows that statements would change.</summary>
/// <param name="Sample">The changes of one execution.</param>
/// <param name="Repetition">Those of a later one.</param>
internal sealed record RowPreview(List<TableChange> Sample, IReadOnlyList<TableChange> Repetition, UndoExemptions Exemptions) : IChangePreview
{
    /// <summary>The changes for approvers, with generated values masked and generated times labeled.</summary>
    internal List<TableChange> Changes { get; } = GeneratedValueMasker.Mask(Sample, Repetition);

    /// <summary>Why the change runs without the undo that it was offered, or null.</summary>
    internal string? UndoObstacle { get; init; }

    /// <summary>The part of the effect that the step is held to.</summary>
    internal GeneratedTimes Times { get; } = GeneratedTimes.FromChanges(Sample, Repetition);

    internal GeneratedTimes CreateExactTimes() => GeneratedTimes.FromMasked(GeneratedValueMasker.Mask(Sample, Repetition));

    /// <summary>Compares two executions, which the arguments perform and roll back.</summary>
    internal static async Task<RowPreview> CreateAsync(
        Func<Task<List<TableChange>>> runFirst, Func<Task<SavedRows>> runSecond, TimeProvider time, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var sample = await runFirst();
            if (GeneratedValueMasker.HasRoundedTimes(sample))
                await Task.Delay(TimeSpan.FromSeconds(1), time, cancellationToken);
            var second = await runSecond();
            var preview = new RowPreview(sample, second.Changes, second.Exemptions);
            if (preview.Matches(second.Changes))
                return preview;
        }

        throw new RowChangeException(
            "the change has a different effect each time, so it cannot be previewed. It uses random values, writes the time as text or a number, or its rows keep changing");
    }

    /// <summary>The server converts the values of an untried insertion and can skip its duplicates, so only their number is compared.</summary>
    internal bool Matches(IReadOnlyList<TableChange> changes)
    {
        var untried = Sample.FindAll(change => change.IsUntried);
        if (untried.Count > 0 && !changes.Any(change => change.IsUntried))
        {
            var triedCount = Sample.Count - untried.Count;
            var rest = changes.Skip(triedCount).SelectMany(change => change.Rows).ToList();
            if (rest.Exists(row => row.Old is not null) || rest.Count > untried.Sum(change => change.Rows.Count))
                return false;
            changes = [.. changes.Take(triedCount), .. Repetition.Where(change => change.IsUntried)];
        }

        return GeneratedTimes.FromChanges(changes, Sample).Follows(Times);
    }
}
