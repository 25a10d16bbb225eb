using System.Diagnostics.Metrics;
using Cavra.Actors.Journal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Storage.Journal;

/// <summary>Records group commit metrics: append duration, appends per transaction and queue length.</summary>
internal sealed class JournalMetrics
{
    private static readonly string[] OutcomeNames = [.. Enum.GetValues<AppendOutcome>().Select(o => o.ToWireName())];
    private readonly Histogram<double> _appendDuration;
    private readonly Histogram<int> _groupSize;

    /// <summary>Creates the journal's instruments on the meter.</summary>
    /// <param name="getPendingCount">Returns the number of appends that are queued or in flight.</param>
    internal JournalMetrics(Meter meter, Func<long> getPendingCount)
    {
        _appendDuration = meter.CreateHistogram(
            "journal_append_duration_seconds", "s", "Time from the start of a journal append until it completes",
            advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1, 5] });
        _groupSize = meter.CreateHistogram(
            "journal_group_size", "{append}", "Number of journal appends per transaction",
            advice: new InstrumentAdvice<int> { HistogramBucketBoundaries = [1, 2, 4, 8, 16, 32, 64, 128, 256, 512] });
        meter.CreateObservableGauge("journal_appends_waiting", getPendingCount, description: "Number of queued or running journal appends");
        // Initialize each series at zero so that the first failed append shows up in rate queries.
        foreach (var outcome in OutcomeNames) _appendDuration.Record(double.NaN, new KeyValuePair<string, object?>("outcome", outcome));
    }

    internal void RecordAppend(AppendOutcome outcome, TimeSpan duration) =>
        _appendDuration.Record(duration.TotalSeconds, new KeyValuePair<string, object?>("outcome", OutcomeNames[(int)outcome]));

    internal void RecordGroupSize(int size) => _groupSize.Record(size);
}
