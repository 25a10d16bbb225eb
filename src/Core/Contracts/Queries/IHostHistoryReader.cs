using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Queries;

/// <summary>Reads the history of steps that ran on a host.</summary>
public interface IHostHistoryReader
{
    /// <summary>How long host history is retained.</summary>
    static readonly TimeSpan Lifetime = TimeSpan.FromDays(30);

    /// <summary>Returns a page of step attempts on the host, newest first.</summary>
    /// <param name="onlyFailed">Whether to return only attempts that failed on this host.</param>
    /// <exception cref="BadCursorException">The cursor does not belong to this list.</exception>
    Task<Page<HostStep>> ListStepsAsync(
        TenantId tenant, string host, bool onlyFailed, int limit, string? cursor, CancellationToken cancellationToken);

    /// <summary>Returns, for each host that has history, the step of its latest run that failed there, or else the newest step.</summary>
    Task<IReadOnlyList<(string Host, HostStep Step)>> GetLatestStepsAsync(
        TenantId tenant, IReadOnlyList<string> hosts, CancellationToken cancellationToken);
}

/// <summary>One attempt of a step on one host.</summary>
public sealed record HostStep
{
    /// <summary>The run that the step belongs to.</summary>
    public required SessionId SessionId { get; init; }

    /// <summary>The run's ticket.</summary>
    public required string TicketId { get; init; }

    /// <summary>The run's runbook.</summary>
    public required string RunbookId { get; init; }

    /// <summary>The user who requested the run.</summary>
    public required string RequestedBy { get; init; }

    /// <summary>The run's environment.</summary>
    public required TargetEnvironment Environment { get; init; }

    /// <summary>The step's number.</summary>
    public required int StepNumber { get; init; }

    /// <summary>The step's name.</summary>
    public required string StepName { get; init; }

    /// <summary>True if Cavra added the step to preview a later one (additive).</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsGenerated { get; init; }

    /// <summary>The attempt number.</summary>
    public required int Attempt { get; init; }

    /// <summary>When the step started on the host, or when its result became known.</summary>
    public required DateTimeOffset At { get; init; }

    /// <summary>The step's state on the host: <c>running</c>, <c>succeeded</c>, <c>failed</c> or <c>rolled_back</c>.</summary>
    public required StepState State { get; init; }

    /// <summary>The step's effect on the host, as far as it is known.</summary>
    public StepOutcome? Outcome { get; init; }

    /// <summary>The reason the step failed.</summary>
    public StepReason? Reason { get; init; }

    /// <summary>The command's exit code.</summary>
    public int? ExitCode { get; init; }

    /// <summary>The time from connecting to completion, in milliseconds.</summary>
    public long? ExecutionMs { get; init; }

    /// <summary>True if the step's latest rollback failed on the host.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RollbackFailed { get; init; }

    /// <summary>The last output of a failed step. Absent if the caller may not read run logs.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Detail { get; init; }

    /// <summary>True if the caller may view the host, but not the run. The ticket, runbook, step name and output are then withheld.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Restricted { get; init; }

    /// <summary>Whether the step is known to have only read.</summary>
    [JsonIgnore]
    public bool IsRead { get; init; }
}
