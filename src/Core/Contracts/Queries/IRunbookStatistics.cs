using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Queries;

/// <summary>How the runs of a runbook went, worked out by the database. Tenant-scoped.</summary>
public interface IRunbookStatistics
{
    /// <summary>Statistics of the runs that were requested since a moment.</summary>
    Task<RunbookStatistics> Read(
        TenantId tenant, string runbookId, DateTimeOffset since, ImmutableArray<TargetEnvironment> environments, CancellationToken cancellationToken);
}

/// <summary>How the runs of a runbook went. Bounded however many there were: what was left out is said.</summary>
public sealed record RunbookStatistics
{
    /// <summary>The runbook.</summary>
    public required string RunbookId { get; init; }

    /// <summary>Runs requested earlier do not count.</summary>
    public required DateTimeOffset Since { get; init; }

    /// <summary>False when there were more than 10,000 runs, of which the newest are counted.</summary>
    public required bool Complete { get; init; }

    /// <summary>All runs together.</summary>
    public required RunNumbers Total { get; init; }

    /// <summary>Each day (UTC) that had runs, oldest first.</summary>
    public required ImmutableArray<DayNumbers> Days { get; init; }

    /// <summary>The newest runs that have ended, at most 200, oldest first.</summary>
    public required ImmutableArray<EndedRun> Newest { get; init; }

    /// <summary>The steps in the newest 1,000 runs, in the order of the runbook.</summary>
    public required ImmutableArray<StepNumbers> Steps { get; init; }
}

/// <summary>Numbers of some runs; those that have not ended are in <paramref name="Runs"/> only.</summary>
/// <param name="Runs">How many there were.</param>
/// <param name="Completed">How many of them completed.</param>
/// <param name="Failed">How many failed.</param>
/// <param name="Cancelled">How many were cancelled.</param>
/// <param name="MedianMs">
/// Median time from the first step to the end of those that completed, waiting for people included; null when none did.
/// </param>
/// <param name="P95Ms">The time that 95 % of them stayed below.</param>
public sealed record RunNumbers(int Runs, int Completed, int Failed, int Cancelled, long? MedianMs, long? P95Ms);

/// <summary>Numbers of the runs that were requested on a day.</summary>
public sealed record DayNumbers(DateOnly Day, RunNumbers Numbers);

/// <summary>
/// A run that has ended. <paramref name="DurationMs"/> counts from its first step, <paramref name="ExecutionMs"/> is the time that its steps ran,
/// without waiting.
/// </summary>
public sealed record EndedRun(
    SessionId SessionId,
    int RunbookVersion,
    SessionState State,
    DateTimeOffset CreatedAt,
    long DurationMs,
    long ExecutionMs
);

/// <summary>How a step went, by its name: its number may be another in each version.</summary>
/// <param name="StepNumber">Its number in the newest run that has it.</param>
/// <param name="Name">Its name.</param>
/// <param name="Runs">In how many runs it was started.</param>
/// <param name="Failed">In how many of them it failed or its outcome is unknown.</param>
/// <param name="Retried">In how many it succeeded after more than one attempt.</param>
/// <param name="MedianMs">Median execution time; null when it never ended.</param>
/// <param name="P95Ms">The execution time that 95 % stayed below.</param>
public sealed record StepNumbers(int StepNumber, string Name, int Runs, int Failed, int Retried, long? MedianMs, long? P95Ms);
