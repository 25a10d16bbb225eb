namespace Cavra.Actors.Simulation.Model;

/// <summary>A message from a worker about an assignment.</summary>
/// <param name="Kind"><c>ack</c>, <c>preflight</c>, <c>started</c>, <c>output</c> or <c>result</c>.</param>
/// <param name="AttemptKey">The step attempt that the report is about (<see cref="ModelStepExecution.Key"/>), or the assignment ID.</param>
/// <param name="Value">
/// <c>yes</c> or <c>no</c> for an ACK or pre-flight, the chunk for output, or the status, exit code and reason for a result.
/// </param>
internal sealed record ModelWorkerReport(string Worker, string Kind, string AttemptKey, string Value);

/// <summary>A session as the API returns it, for comparison with the model.</summary>
internal sealed record ObservedSession
{
    public required long Id { get; init; }

    public required string State { get; init; }

    public string? Reason { get; init; }

    public required long LastEventSeq { get; init; }

    public string? WorkerId { get; init; }

    public int AssignmentRetryCount { get; init; }

    public required IReadOnlyList<ObservedStep> Steps { get; init; }

    public required IReadOnlyList<ObservedApproval> Approvals { get; init; }
}

/// <summary>A step as the API returns it.</summary>
internal sealed record ObservedStep(int Number, string State, string? Reason, string? Outcome, int Attempt, int? ExitCode);

/// <summary>An approval as the API returns it.</summary>
internal sealed record ObservedApproval(string Id, string State, string? Reason, string Quorum, string Votes);
