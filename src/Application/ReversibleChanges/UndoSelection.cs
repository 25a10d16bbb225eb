using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.ReversibleChanges;

/// <summary>The request that starts an undo, or the reason why there is none.</summary>
public sealed record UndoSelection(PlanRequest? Request, Refusal? Refusal)
{
    /// <summary>The changes that stay.</summary>
    public ImmutableArray<RemainingChange> Remaining { get; init; } = [];

    internal static UndoSelection Refuse(ApiError error, string detail) => new(null, Refusal.Create(error, detail));

    internal static UndoSelection RefuseAsBusy(SessionId active)
    {
        var detail = $"Run {active} has not finished. Wait for it, roll it back or cancel it, and then undo again.";
        return new(null, Refusal.Create(ApiError.TicketBusy, detail).WithExtra("session_id", active.ToString()));
    }
}
