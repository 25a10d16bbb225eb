using Cavra.Actors.Application.Clock;
using Cavra.Actors.Domain.Sessions;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// State shared by the components of one session activation: the session ID, the clock, the grain factory and pending retries.
/// </summary>
internal sealed class SessionContext(
    SessionId id, IGrainFactory grains, TimeProvider time, SessionOptions options, ILogger log, WallClock? wallClock = null)
{
    public SessionId Id => id;
    public IGrainFactory Grains => grains;
    public TimeProvider Time => time;
    public SessionOptions Options => options;
    public ILogger Log => log;
    public DateTimeOffset UtcNow => time.GetUtcNow();
    public DateTimeOffset? WallClockNow => wallClock?.Time.GetUtcNow();

    /// <summary>Whether a side effect failed or is still pending. If so, the timer applies the effects again.</summary>
    public bool IsRetryDue { get; set; }

    /// <summary>
    /// When a session that is waiting for a worker or target locks repeats its request. The repeat is needed because those queues exist
    /// only in memory.
    /// </summary>
    public DateTimeOffset NextRequestAt { get; set; }

    /// <summary>Whether this activation is deactivating and the next activation will take over.</summary>
    public bool IsDeactivating { get; set; }

    /// <summary>
    /// Runs a side effect and returns whether it succeeded. The timer retries a failed effect, because the session's state still shows it
    /// as pending.
    /// </summary>
    public async ValueTask<bool> TryApplyEffectAsync(Func<Task> effect)
    {
        try
        {
            await effect();
            return true;
        }
        catch (Exception e)
        {
            IsRetryDue = true;
            if (e is StoreUnavailableException) SessionLog.LogEffectPostponed(log, id, e.Message);
            else SessionLog.LogEffectFailed(log, e, id);
            return false;
        }
    }
}
