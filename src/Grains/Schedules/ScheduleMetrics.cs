using System.Diagnostics.Metrics;
using Cavra.Actors.Schedules;

namespace Cavra.Actors.Grains.Schedules;

/// <summary>Counts the outcomes of scheduled run times.</summary>
internal sealed class ScheduleMetrics
{
    private static readonly string[] Outcomes =
    [
        "started", "refused", ScheduleSkipReasons.Overlap, ScheduleSkipReasons.QuietHours, ScheduleSkipReasons.Paused, ScheduleSkipReasons.Late,
        ScheduleSkipReasons.AlreadyRan,
    ];

    private readonly Counter<long> _starts;

    public ScheduleMetrics(Meter meter)
    {
        _starts = meter.CreateCounter<long>("schedule_starts_total", description: "Number of times that a schedule was triggered, by outcome");
        foreach (var outcome in Outcomes) _starts.Add(0, new KeyValuePair<string, object?>("outcome", outcome));
    }

    /// <summary>Counts a schedule history entry. Call this after the entry has been stored.</summary>
    public void RecordOutcome(ScheduleRun entry) => _starts.Add(entry.Count, new KeyValuePair<string, object?>("outcome", entry.Outcome switch
    {
        ScheduleOutcome.Started => "started",
        ScheduleOutcome.Refused => "refused",
        _ => entry.Code,
    }));
}
