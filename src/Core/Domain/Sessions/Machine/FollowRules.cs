using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Recognizes the normal end of a read that follows a log.</summary>
internal static class FollowRules
{
    public static bool IsFollowRunning(Session session) =>
        session.Run is { IsInspection: false, Stop: null } run && session.Plan.Steps[run.Key.Step - 1].IsFollow;

    public static bool EndsFollow(StepReason? reason) => reason is StepReason.Timeout or StepReason.ConnectionLost;

    public static HostProgress ToEndedFollow(HostProgress host) =>
        new() { Host = host.Host, State = StepState.Succeeded, Outcome = StepOutcome.Succeeded };

    public static HostProgress AcceptEndOfFollow(Session session, HostProgress host) =>
        IsFollowRunning(session) && EndsFollow(host.Reason) ? ToEndedFollow(host) : host;
}
