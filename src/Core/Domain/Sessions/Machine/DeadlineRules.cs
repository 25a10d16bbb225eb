using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Finds the time at which a session must next check for timeouts.</summary>
internal static class DeadlineRules
{
    /// <summary>Returns the session's earliest deadline, or null if it has none.</summary>
    public static SessionDeadline? GetNextDeadline(Session session)
    {
        var deadline = GetStateDeadline(session);
        if (session.Run is not null || WindowRules.FindPendingWindow(session) is not { } window) return deadline;
        return deadline?.At < window.StartBy ? deadline : new(window.StartBy, IsWorkerDeadline: false);
    }

    private static SessionDeadline? GetStateDeadline(Session session)
    {
        if (session.Ended) return null;
        var placement = session.Placement;
        if (PlacementTracker.IsIdleOnOutdatedWorker(session)) return new(session.LastAt, IsWorkerDeadline: false);
        if (session.Run is { } execution)
            return new(execution.Stop?.StopBy ?? execution.ResultBy, IsWorkerDeadline: true);
        return session.State switch
        {
            SessionState.WaitingForApproval => session.OpenApproval?.Request.ExpiresAt is { } expires ? new(expires, IsWorkerDeadline: false) : null,
            SessionState.Paused => QuestionTracker.GetAnswerDeadline(session) is { } due ? new(due, IsWorkerDeadline: false) : null,
            _ => placement.Kind switch
            {
                PlacementKind.Seeking =>
                    new(placement.NextTryAt ?? placement.Deadline!.Value, IsWorkerDeadline: false) { QueueDeadline = placement.Deadline },
                PlacementKind.Offered => new(placement.Deadline!.Value, IsWorkerDeadline: true),
                PlacementKind.Held when session.TargetsWaitUntil is { } until => new(until, IsWorkerDeadline: false),
                PlacementKind.Held when session.State == SessionState.Executing && GetNextRetryTime(session) is { } retry =>
                    new(retry, IsWorkerDeadline: false),
                _ => null,
            },
        };
    }

    public static DateTimeOffset? GetNextRetryTime(Session session)
    {
        var next = session.GetNextStepNumber();
        return next <= session.Steps.Length ? session.Steps[next - 1].RetryAt : null;
    }
}

/// <summary>A time at which a session must check for timeouts.</summary>
/// <param name="At">The earliest time to check.</param>
/// <param name="IsWorkerDeadline">
/// Whether a worker must meet the deadline. Such deadlines are extended after a server restart, because workers could not report during the
/// outage.
/// </param>
internal readonly record struct SessionDeadline(DateTimeOffset At, bool IsWorkerDeadline)
{
    /// <summary>While the session is waiting for a worker, the time at which the search times out.</summary>
    public DateTimeOffset? QueueDeadline { get; init; }
}
