using Cavra.Actors.Schedules;

namespace Cavra.Actors.ApiHost.Endpoints.Schedules;

/// <summary>What a schedule would do.</summary>
internal sealed record SchedulePreview
{
    /// <summary>Its next ten starts.</summary>
    public required ImmutableArray<ScheduleDate> Next { get; init; }

    /// <summary>How many dates before the last of them are held back by the quiet hours; at most 1,000 are counted.</summary>
    public required int Quiet { get; init; }

    /// <summary>Why a start would be refused now; empty when it would not, or when no runbook is named.</summary>
    public required ImmutableArray<ScheduleProblem> Problems { get; init; }
}

/// <summary>Why a start would be refused.</summary>
/// <param name="Code">The code of the refusal.</param>
/// <param name="Detail">The same for people.</param>
internal sealed record ScheduleProblem(string Code, string Detail);

/// <summary>A schedule's last runs and held back dates, newest first.</summary>
/// <param name="Items">At most 50.</param>
internal sealed record ScheduleHistory(ImmutableArray<ScheduleRun> Items);
