using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Queries;

/// <summary>What steps did on a host.</summary>
public interface IHostHistory
{
    /// <summary>How long it is kept.</summary>
    static readonly TimeSpan Lifetime = TimeSpan.FromDays(30);

    /// <summary>A page, newest first.</summary>
    /// <param name="onlyFailed">Only what failed there.</param>
    /// <exception cref="BadCursorException">The cursor is not one of this list.</exception>
    Task<Page<HostStep>> Read(TenantId tenant, string host, bool onlyFailed, int limit, string? cursor, CancellationToken cancellationToken);
}

/// <summary>One attempt of a step on one host.</summary>
public sealed record HostStep
{
    /// <summary>The run.</summary>
    public required SessionId SessionId { get; init; }

    /// <summary>The run's ticket.</summary>
    public required string TicketId { get; init; }

    /// <summary>The run's runbook.</summary>
    public required string RunbookId { get; init; }

    /// <summary>Who requested the run.</summary>
    public required string RequestedBy { get; init; }

    /// <summary>Where the run acts.</summary>
    public required TargetEnvironment Environment { get; init; }

    /// <summary>The step's number.</summary>
    public required int StepNumber { get; init; }

    /// <summary>The step's name.</summary>
    public required string StepName { get; init; }

    /// <summary>Which attempt of the step.</summary>
    public required int Attempt { get; init; }

    /// <summary>When it began there, or how it ended became known.</summary>
    public required DateTimeOffset At { get; init; }

    /// <summary>How it stands there: running, succeeded, failed or rolled_back.</summary>
    public required StepState State { get; init; }

    /// <summary>What is known of the effect.</summary>
    public StepOutcome? Outcome { get; init; }

    /// <summary>Why it failed.</summary>
    public StepReason? Reason { get; init; }

    /// <summary>The command's exit code.</summary>
    public int? ExitCode { get; init; }

    /// <summary>Milliseconds from connecting to the end.</summary>
    public long? ExecutionMs { get; init; }

    /// <summary>The last words of a failure. Absent where the caller may not read what runs print.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Detail { get; init; }
}
