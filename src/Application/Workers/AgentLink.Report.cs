using Cavra.Actors.Application.Operations;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Application.Workers;

public sealed partial class AgentLink
{
    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LastRetry = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryBound = TimeSpan.FromSeconds(60);

    /// <summary>
    /// Reports to the worker grain that the channel is alive. Closes the link if the grain was reactivated and does not know this channel.
    /// </summary>
    public async Task ReportAliveAsync(int roundTripMs)
    {
        try
        {
            if (!await _client.Port.ChannelAlive(ChannelId, roundTripMs)) await CloseSoon(ChannelEnds.Unknown);
        }
        catch (Exception e) when (Outage.Is(e))
        {
            // The next ping retries.
        }
    }

    // Retries during an outage, because the worker resends unacknowledged frames only after a reconnect. If the outage lasts too long,
    // closes the link and returns a default array.
    private async Task<ImmutableArray<FrameReceipt>> Report(SessionId session, ImmutableArray<SessionFrame> batch)
    {
        var started = _time.GetTimestamp();
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var receipts = await _client.Report(session, batch);
                if (!receipts.Any(r => ApiError.IsAnyOf(r.Code, ApiError.Unavailable, ApiError.Overloaded))) return receipts;
            }
            catch (Exception e) when (Outage.Is(e))
            {
                Retrying(Worker.Value, session.Value, e.Message);
            }

            if (_time.GetElapsedTime(started) > RetryBound)
            {
                await Close(ChannelEnds.Unavailable);
                return default;
            }

            await Task.Delay(RetryDelay.Calculate(attempt, FirstRetry, LastRetry), _time, Closed);
        }
    }
}
