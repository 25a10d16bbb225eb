using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.SampleData;

/// <summary>What is to become of a run that never was.</summary>
internal sealed record MadeUpRun
{
    /// <summary>Who asked for it.</summary>
    public required Actor Requester { get; init; }

    public required string Ticket { get; init; }

    public required PlannedStart Start { get; init; }

    public required DateTimeOffset At { get; init; }

    /// <summary>What asked, other than a person.</summary>
    public SessionOrigin? Origin { get; init; }

    /// <summary>The step that fails the first time; null for none.</summary>
    public int? FailsAt { get; init; }

    /// <summary>Whether an approver says no.</summary>
    public bool IsRejected { get; init; }

    /// <summary>The state in which it is left, so that real people may go on with it; null for a run that ends.</summary>
    public SessionState? StopsAt { get; init; }

    public required WorkerId Worker { get; init; }
}

/// <summary>A plan with what a start records beside it.</summary>
internal sealed record PlannedStart(SessionPlan Plan, RunFacts Facts, GivenInputs? Inputs);
