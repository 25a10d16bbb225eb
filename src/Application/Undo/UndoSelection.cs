using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Undo;

/// <summary>The request that starts an undo, or the reason why there is none.</summary>
public sealed record UndoSelection(PlanRequest? Request, Refusal? Refusal)
{
    /// <summary>The changes that stay.</summary>
    public ImmutableArray<RemainingChange> Remaining { get; init; } = [];

    /// <summary>The names of the changes that the undo of a job reverses, oldest first.</summary>
    public ImmutableArray<string> Undone { get; init; } = [];

    /// <summary>All changes of a job, oldest first.</summary>
    public ImmutableArray<UndoChoice> Choices { get; init; } = [];

    /// <summary>The runs of the later changes that the undo's warnings mention.</summary>
    internal ImmutableArray<SessionId> WarnedRuns { get; init; } = [];

    internal static UndoSelection Refuse(ApiError error, string detail) => new(null, Refusal.Create(error, detail));

    internal static UndoSelection RefuseAsBusy(SessionId active)
    {
        var detail = $"Run {active} has not finished. Wait for it, roll it back or cancel it, and then undo again.";
        return new(null, Refusal.Create(ApiError.TicketBusy, detail).WithExtra("session_id", active.ToString()));
    }
}

/// <summary>The runs that the undo of a job covers.</summary>
/// <param name="Runs">The runs to undo, or none for all runs of the ticket that the actor can see. With a ticket, they pass its barrier.</param>
/// <param name="SelectionIds">The changes to add to the offered selection. Null asks for the narrower default selection.</param>
public sealed record UndoJob(string? Ticket, ImmutableArray<SessionId> Runs, IReadOnlyCollection<string>? SelectionIds)
{
    /// <summary>The changes that the requester keeps.</summary>
    public IReadOnlyCollection<string> LeftOutIds { get; init; } = [];
}
