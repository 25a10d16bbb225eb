using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Queries;

/// <summary>Computes statistics for a runbook's sessions in the database. All reads are tenant-scoped.</summary>
public interface IRunbookStatisticsReader
{
    /// <summary>Returns statistics for the sessions requested since the given time.</summary>
    Task<RunbookStatistics> GetStatisticsAsync(
        TenantId tenant, string runbookId, DateTimeOffset since, ImmutableArray<TargetEnvironment> environments,
        IReadOnlyList<long>? visibleScopes, CancellationToken cancellationToken);

    /// <summary>Returns the recent runs of each runbook, by runbook ID. Runbooks that have never run are omitted.</summary>
    Task<IReadOnlyDictionary<string, RunbookActivity>> GetActivityAsync(
        TenantId tenant, IReadOnlyList<string> runbookIds, ImmutableArray<TargetEnvironment> environments,
        IReadOnlyList<long>? visibleScopes, CancellationToken cancellationToken);
}

/// <summary>A summary of the last 20 runs of a runbook.</summary>
/// <param name="LastSessionId">The latest run.</param>
/// <param name="LastState">The state of the latest run.</param>
/// <param name="LastRequestedAt">When the latest run was requested.</param>
/// <param name="Completed">How many of the last 20 runs completed.</param>
/// <param name="Failed">How many of the last 20 runs failed.</param>
public sealed record RunbookActivity(SessionId LastSessionId, SessionState LastState, DateTimeOffset LastRequestedAt, int Completed, int Failed);

/// <summary>Statistics for a runbook's runs. The size is bounded, and the result indicates whether runs were omitted.</summary>
public sealed record RunbookStatistics
{
    /// <summary>The runbook's ID.</summary>
    public required string RunbookId { get; init; }

    /// <summary>The start of the period. Runs requested earlier are excluded.</summary>
    public required DateTimeOffset Since { get; init; }

    /// <summary>False if there were more than 10,000 runs. In that case, only the newest runs are counted.</summary>
    public required bool Complete { get; init; }

    /// <summary>The totals for all runs.</summary>
    public required RunNumbers Total { get; init; }

    /// <summary>Statistics for each day (UTC) that had runs, oldest first.</summary>
    public required ImmutableArray<DayNumbers> Days { get; init; }

    /// <summary>Up to 200 of the most recent finished runs, oldest first.</summary>
    public required ImmutableArray<EndedRun> Newest { get; init; }

    /// <summary>Statistics for each step across the newest 1,000 runs, in runbook order.</summary>
    public required ImmutableArray<StepNumbers> Steps { get; init; }
}

/// <summary>Statistics for a set of runs. Unfinished runs are counted only in <paramref name="Runs"/>.</summary>
/// <param name="Runs">The total number of runs.</param>
/// <param name="Completed">The number of completed runs.</param>
/// <param name="Failed">The number of failed runs.</param>
/// <param name="Cancelled">The number of cancelled runs.</param>
/// <param name="MedianMs">
/// The median duration of completed runs, from the first step to the end, including time spent waiting for people; null if no run
/// completed.
/// </param>
/// <param name="P95Ms">The 95th percentile of the same duration.</param>
public sealed record RunNumbers(int Runs, int Completed, int Failed, int Cancelled, long? MedianMs, long? P95Ms);

/// <summary>Statistics for the runs requested on one day.</summary>
public sealed record DayNumbers(DateOnly Day, RunNumbers Numbers);

/// <summary>
/// A finished run. <paramref name="DurationMs"/> is measured from the first step. <paramref name="ExecutionMs"/> is the time spent running
/// steps, excluding waits.
/// </summary>
public sealed record EndedRun(
    SessionId SessionId,
    int RunbookVersion,
    SessionState State,
    DateTimeOffset CreatedAt,
    long DurationMs,
    long ExecutionMs
);

/// <summary>Statistics for one step. Steps are matched by name because their numbers can differ between runbook versions.</summary>
/// <param name="StepNumber">The step's number in the newest run that contains it.</param>
/// <param name="Name">The step's name.</param>
/// <param name="Runs">The number of runs in which the step started.</param>
/// <param name="Failed">The number of runs in which the step failed or had an unknown outcome.</param>
/// <param name="Retried">The number of runs in which the step succeeded after more than one attempt.</param>
/// <param name="MedianMs">The median execution time; null if the step never finished.</param>
/// <param name="P95Ms">The 95th percentile of the execution time.</param>
public sealed record StepNumbers(int StepNumber, string Name, int Runs, int Failed, int Retried, long? MedianMs, long? P95Ms);
