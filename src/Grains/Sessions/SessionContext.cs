using Cavra.Actors.Application.Clock;
using Cavra.Actors.Domain.Sessions;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>What the parts of one activation share: its id, the clock, other grains, and what the timer has to try again.</summary>
internal sealed class SessionContext(
    SessionId id, IGrainFactory grains, TimeProvider time, SessionOptions options, ILogger log, WallClock? wall = null)
{
    public SessionId Id => id;
    public IGrainFactory Grains => grains;
    public TimeProvider Time => time;
    public SessionOptions Options => options;
    public ILogger Log => log;
    public DateTimeOffset UtcNow => time.GetUtcNow();
    public DateTimeOffset? Wall => wall?.Time.GetUtcNow();

    /// <summary>An effect failed or is still due: the timer applies the effects again.</summary>
    public bool RetryDue { get; set; }

    /// <summary>When a session that waits for a worker or for targets asks again: those queues are held in memory only.</summary>
    public DateTimeOffset AskAgainAt { get; set; }

    /// <summary>This activation is about to end; the next one takes over.</summary>
    public bool IsLeaving { get; set; }

    /// <summary>Applies an effect. One that fails is tried again by the timer: the session's state says that it is still due.</summary>
    public async ValueTask<bool> Attempt(Func<Task> effect)
    {
        try
        {
            await effect();
            return true;
        }
        catch (Exception e)
        {
            RetryDue = true;
            if (e is StoreUnavailableException) SessionLog.EffectPutOff(log, id, e.Message);
            else SessionLog.EffectFailed(log, e, id);
            return false;
        }
    }
}
