using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Where one step of a session stands.</summary>
internal sealed record StepProgress
{
    public required int Number { get; init; }
    public StepState State { get; init; } = StepState.Pending;
    public StepReason? Reason { get; init; }
    public StepOutcome? Outcome { get; init; }

    /// <summary>The attempt that runs, ran last, or comes next: 1, 2, ...</summary>
    public int Attempt { get; init; } = 1;

    /// <summary>Whether any attempt's command was decided.</summary>
    public bool Dispatched { get; init; }
    public int? ExitCode { get; init; }
    public long? ExecutionMs { get; init; }
    public DateTimeOffset? StartedAt { get; init; }
    public DateTimeOffset? CompletedAt { get; init; }
    public ImmutableArray<string> CredentialsUsed { get; init; } = [];
    public string? Detail { get; init; }

    /// <summary>Retries of the runbook's own that are used.</summary>
    public int AutomaticRetries { get; init; }

    /// <summary>How the coming attempt is approved.</summary>
    public RetryGate Gate { get; init; }

    /// <summary>Not before this.</summary>
    public DateTimeOffset? RetryAt { get; init; }
    public int RollbackAttempt { get; init; }
    public StepState? RollbackState { get; init; }
    public StepOutcome? RollbackOutcome { get; init; }
    public int? RollbackExitCode { get; init; }

    /// <summary>Bytes of output of the last run.</summary>
    public long OutputBytes { get; init; }
    public bool OutputTruncated { get; init; }

    /// <summary>The last run whose outcome is not known; a late report may settle it.</summary>
    public RunKey? Unsettled { get; init; }

    /// <summary>Runs whose result was taken (invariant I5). At most one per attempt, so bounded by the retries and an operator's patience.</summary>
    public ImmutableArray<RunKey> Settled { get; init; } = [];

    /// <summary>What has become of its hosts, by name; those that are not there have not begun.</summary>
    public ImmutableSortedDictionary<string, HostProgress> Hosts { get; init; } = StepHostFold.None;

    /// <summary>What it found for later steps; empty before it has succeeded.</summary>
    public ImmutableArray<NamedValue> Outputs { get; init; } = [];

    /// <summary>Files of it that are stored with the run.</summary>
    public ImmutableArray<KeptFile> KeptFiles { get; init; } = [];

    /// <summary>What of earlier steps is in place in its command; empty when nothing is.</summary>
    public ImmutableArray<NamedValue> Values { get; init; } = [];

    /// <summary>Everyone who answered it in any attempt, if it is a manual step. What an earlier answer left behind may still be used.</summary>
    public ImmutableArray<string> AnsweredBy { get; init; } = [];

    /// <summary>Whether what it needs of earlier steps is in place.</summary>
    public bool IsFilled { get; init; }

    /// <summary>Whether the second judge has still to see its command with these values.</summary>
    public bool AwaitsOpinion { get; init; }

    /// <summary>Whether an attempt before this one may have changed something that was not taken back.</summary>
    public bool ActedBefore { get; init; }

    /// <summary>Whether the step, in whichever attempt, may have changed something and was not taken back. While it runs that is not known.</summary>
    public bool MayHaveActed => State != StepState.Running
        && (ActedBefore || (Dispatched && State is StepState.Succeeded or StepState.Failed && Outcome is not (null or StepOutcome.NotRun)));

    /// <summary>Whether the step is still to run.</summary>
    public bool IsAhead => State is StepState.Pending or StepState.AwaitingApproval or StepState.Approved;
}
