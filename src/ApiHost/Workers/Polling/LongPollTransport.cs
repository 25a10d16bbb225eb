using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.ApiHost.Workers.Polling;

/// <summary>
/// The HTTP long-polling transport for an <see cref="WorkerChannelLink"/>. Sent frames are retained until a later request acknowledges them,
/// because a response can be lost while the channel stays open.
/// </summary>
internal sealed class LongPollTransport(WorkerChannelLink link)
{
    private const int MaxResponseBytes = 1 << 20;
    private readonly Lock _lock = new();
    private readonly List<byte[]> _unacknowledged = [];
    private CancellationTokenSource? _currentPoll;
    private Task _forwarding = Task.CompletedTask;
    private long _lastSequence;

    public WorkerChannelLink Link => link;

    /// <summary>The sequence number of the last frame that was sent to the worker. Frames are numbered consecutively.</summary>
    public long LastSequence
    {
        get
        {
            lock (_lock) return _lastSequence;
        }
    }

    /// <summary>
    /// Accepts frames from the worker for processing. Returns false if an earlier request's frames are still being processed after the
    /// timeout.
    /// </summary>
    public async Task<bool> TryAcceptFramesAsync(IReadOnlyList<SessionFrame> frames, TimeSpan timeout)
    {
        while (frames.Count > 0)
        {
            Task earlier;
            lock (_lock)
            {
                if (_forwarding.IsCompleted)
                {
                    _forwarding = ForwardFramesToLinkAsync(frames);
                    return true;
                }

                earlier = _forwarding;
            }

            try
            {
                await earlier.WaitAsync(timeout);
            }
            catch (TimeoutException)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// Acknowledges all frames up to <paramref name="since"/> and returns the later ones, waiting if there are none yet. A newer request
    /// ends the wait and receives the frames instead.
    /// </summary>
    public async Task<(long Next, IReadOnlyList<byte[]> Frames)> PollFramesAsync(long since, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var pollSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, link.ClosedToken);
        if (!StartPoll(since, pollSource))
        {
            pollSource.CancelAfter(timeout);
            try
            {
                await link.WaitForOutboundFrameAsync(pollSource.Token);
            }
            catch (OperationCanceledException)
            {
                // The wait timed out, a newer request replaced this one, or the channel closed.
            }
        }

        return CompletePoll(pollSource);
    }

    private async Task ForwardFramesToLinkAsync(IReadOnlyList<SessionFrame> frames)
    {
        try
        {
            await link.AcceptInboundFramesAsync(frames);
        }
        catch (OperationCanceledException)
        {
            // The channel has closed. The worker resends the frames on its next channel.
        }
    }

    private bool StartPoll(long since, CancellationTokenSource pollSource)
    {
        lock (_lock)
        {
            _currentPoll?.Cancel();
            _currentPoll = pollSource;
            _unacknowledged.RemoveRange(0, (int)Math.Clamp(since - (_lastSequence - _unacknowledged.Count), 0, _unacknowledged.Count));
            return TryFillResponse();
        }
    }

    private (long Next, IReadOnlyList<byte[]> Frames) CompletePoll(CancellationTokenSource pollSource)
    {
        lock (_lock)
        {
            if (_currentPoll != pollSource) return (_lastSequence - _unacknowledged.Count, []);
            _currentPoll = null;
            TryFillResponse();
            return (_lastSequence, [.. _unacknowledged]);
        }
    }

    /// <summary>
    /// Moves queued frames into the next response, unless earlier frames are unacknowledged and must be sent again. Returns whether there
    /// are frames to send.
    /// </summary>
    private bool TryFillResponse()
    {
        if (_unacknowledged.Count > 0) return true;
        for (var size = 0; size < MaxResponseBytes && link.TryDequeueOutbound(out var frame); size += _unacknowledged[^1].Length)
        {
            _unacknowledged.Add(JsonSerializer.SerializeToUtf8Bytes(frame, ApiJsonTypeCache<AgentFrame>.TypeInfo));
            _lastSequence++;
        }

        return _unacknowledged.Count > 0;
    }
}
