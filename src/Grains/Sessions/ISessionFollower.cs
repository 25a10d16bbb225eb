using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Receives a session's events as they are committed. Missed events can be read from the database.</summary>
internal interface ISessionFollower
{
    /// <summary>Called after the session commits events. The next call is not made until this one completes.</summary>
    Task OnEventsCommittedAsync(SessionNews update);
}
