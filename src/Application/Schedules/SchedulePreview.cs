using Cavra.Actors.Schedules;

namespace Cavra.Actors.Application.Schedules;

/// <summary>A preview of a schedule's upcoming runs.</summary>
public sealed record SchedulePreview
{
    /// <summary>The next ten run times.</summary>
    public required ImmutableArray<ScheduleDate> Next { get; init; }

    /// <summary>
    /// The number of scheduled times that blackout periods skip before the last listed run time. At most 1,000 scheduled times are
    /// examined.
    /// </summary>
    public required int Quiet { get; init; }

    /// <summary>
    /// The reasons why a run would be rejected if it started now. Empty if the run could start or if no runbook is specified.
    /// </summary>
    public required ImmutableArray<ScheduleProblem> Problems { get; init; }

    /// <summary>Where a run would start now, whether it would wait for approval, and who would be notified. Null without a runbook.</summary>
    public ScheduleOutlook? Outlook { get; init; }
}

/// <summary>A reason why a scheduled run would be rejected.</summary>
/// <param name="Code">The error code.</param>
/// <param name="Detail">A human-readable description of the error.</param>
public sealed record ScheduleProblem(string Code, string Detail);

/// <summary>A schedule's recent runs, including skipped runs, newest first.</summary>
/// <param name="Items">At most 50 entries.</param>
public sealed record ScheduleHistory(ImmutableArray<ScheduleRun> Items);
