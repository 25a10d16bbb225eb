namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>The rows that approvers saw for a change without an undo. On a busy table, they can grow a little before the change runs.</summary>
/// <param name="Direct">The rows that the statements reported.</param>
/// <param name="Total">Those and the rows of cascades and triggers.</param>
internal sealed record ApprovedRowCount(long Direct, long Total)
{
    private const long MaxGrowthOfSmallCount = 100;

    internal string FormatLimit()
    {
        var indirect = Total == Direct ? "" : FormattableString.Invariant($", or {GetLimit(Total)} with cascades and triggers");
        return $"The approval covers up to {RowChangeReporter.FormatCount(GetLimit(Direct))}{indirect}.";
    }

    /// <summary>Returns why the approval does not cover a change of this size, or null.</summary>
    internal string? FindExcess(long direct, long total)
    {
        if (direct > GetLimit(Direct))
            return $"the SQL now changes {RowChangeReporter.FormatCount(direct)}, but its approvers saw {Direct}";
        return total > GetLimit(Total)
            ? $"the SQL now changes {RowChangeReporter.FormatCount(total)} with cascades and triggers, but its approvers saw {Total}"
            : null;
    }

    private static long GetLimit(long rows) => rows + Math.Max(rows / 10, Math.Min(rows, MaxGrowthOfSmallCount));
}
