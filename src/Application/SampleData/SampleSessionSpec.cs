using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.SampleData;

/// <summary>Describes how a sample session starts and what happens to it.</summary>
internal sealed record SampleSessionSpec
{
    public required Actor Requester { get; init; }

    public required string Ticket { get; init; }

    public required PlannedStart Start { get; init; }

    public required DateTimeOffset StartedAt { get; init; }

    /// <summary>The session's trigger, or null if a person started it.</summary>
    public SessionOrigin? Origin { get; init; }

    /// <summary>The number of the step that fails on its first attempt, or null if no step fails.</summary>
    public int? FailingStep { get; init; }

    /// <summary>Whether an approver rejects the session.</summary>
    public bool IsRejected { get; init; }

    /// <summary>The state in which the session is left for real users to continue, or null if it runs to the end.</summary>
    public SessionState? StopState { get; init; }

    public required WorkerId Worker { get; init; }
}

/// <summary>A plan together with the facts and inputs that are recorded when a session starts.</summary>
internal sealed record PlannedStart(SessionPlan Plan, RunFacts Facts, GivenInputs? Inputs);
