using Cavra.Actors.Application.Operations;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Application.Workers;

public sealed partial class WorkerChannelLink
{
    private static readonly TimeSpan InitialRetryDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(60);

    /// <summary>
    /// Reports to the worker grain that the channel is alive. Closes the link if the grain was reactivated and does not know this channel.
    /// </summary>
    public async Task ReportAliveAsync(int roundTripMs)
    {
        try
        {
            if (!await _client.WorkerGrain.RecordChannelPongAsync(ChannelId, roundTripMs))
                await CloseAfterDelayAsync(ChannelCloseReasons.UnknownChannel);
        }
        catch (Exception e) when (TransientErrorDetector.IsTransient(e))
        {
            // The next ping retries.
        }
    }

    // Retries during an outage, because the worker resends unacknowledged frames only after a reconnect. If the outage lasts too long,
    // closes the link and returns a default array.
    private async Task<ImmutableArray<FrameReceipt>> ReportWithRetryAsync(SessionId session, ImmutableArray<SessionFrame> batch)
    {
        var started = _time.GetTimestamp();
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var receipts = await _client.ReportFramesAsync(session, batch);
                if (!receipts.Any(r => ApiError.IsAnyOf(r.Code, ApiError.Unavailable, ApiError.Overloaded))) return receipts;
            }
            catch (Exception e) when (TransientErrorDetector.IsTransient(e))
            {
                LogReportRetrying(Worker.Value, session.Value, e.Message);
            }

            if (_time.GetElapsedTime(started) > RetryTimeout)
            {
                await Close(ChannelCloseReasons.Unavailable);
                return default;
            }

            await Task.Delay(RetryDelay.CalculateBackoff(attempt, InitialRetryDelay, MaxRetryDelay), _time, ClosedToken);
        }
    }
}
