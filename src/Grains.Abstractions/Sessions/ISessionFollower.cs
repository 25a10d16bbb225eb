
namespace Cavra.Actors.Sessions;

/// <summary>
/// An observer, in any process, that receives a session's events as they are committed instead of polling. Missed events can be read from
/// the database.
/// </summary>
[Alias("cavra.ISessionFollower")]
public interface ISessionFollower : IGrainObserver
{
    /// <summary>Called after the session commits events. The next call is not made until this one completes.</summary>
    [Alias("Committed")]
    Task OnEventsCommittedAsync(SessionNews update);
}
