using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.ApiHost.Workers.Polling;

/// <summary>
/// The HTTP long-polling transport for an <see cref="AgentLink"/>. Sent frames are retained until a later request acknowledges them,
/// because a response can be lost while the channel stays open.
/// </summary>
internal sealed class PolledChannel(AgentLink link)
{
    private const int MaxAnswer = 1 << 20;
    private readonly Lock _gate = new();
    private readonly List<byte[]> _sent = [];
    private CancellationTokenSource? _waiting;
    private Task _handing = Task.CompletedTask;
    private long _last;

    public AgentLink Link => link;

    /// <summary>The sequence number of the last frame that was sent to the worker. Frames are numbered consecutively.</summary>
    public long Last
    {
        get
        {
            lock (_gate) return _last;
        }
    }

    /// <summary>
    /// Accepts frames from the worker for processing. Returns false if an earlier request's frames are still being processed after the
    /// timeout.
    /// </summary>
    public async Task<bool> Accept(IReadOnlyList<SessionFrame> frames, TimeSpan patience)
    {
        while (frames.Count > 0)
        {
            Task earlier;
            lock (_gate)
            {
                if (_handing.IsCompleted)
                {
                    _handing = Hand(frames);
                    return true;
                }

                earlier = _handing;
            }

            try
            {
                await earlier.WaitAsync(patience);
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
    public async Task<(long Next, IReadOnlyList<byte[]> Frames)> Take(long since, TimeSpan wait, CancellationToken cancellationToken)
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, link.Closed);
        if (!Begin(since, waiting))
        {
            waiting.CancelAfter(wait);
            try
            {
                await link.WaitToSend(waiting.Token);
            }
            catch (OperationCanceledException)
            {
                // The wait timed out, a newer request replaced this one, or the channel closed.
            }
        }

        return End(waiting);
    }

    private async Task Hand(IReadOnlyList<SessionFrame> frames)
    {
        try
        {
            await link.Accept(frames);
        }
        catch (OperationCanceledException)
        {
            // The channel has closed. The worker resends the frames on its next channel.
        }
    }

    private bool Begin(long since, CancellationTokenSource waiting)
    {
        lock (_gate)
        {
            _waiting?.Cancel();
            _waiting = waiting;
            _sent.RemoveRange(0, (int)Math.Clamp(since - (_last - _sent.Count), 0, _sent.Count));
            return Fill();
        }
    }

    private (long Next, IReadOnlyList<byte[]> Frames) End(CancellationTokenSource waiting)
    {
        lock (_gate)
        {
            if (_waiting != waiting) return (_last - _sent.Count, []);
            _waiting = null;
            Fill();
            return (_last, [.. _sent]);
        }
    }

    /// <summary>
    /// Moves queued frames into the next response, unless earlier frames are unacknowledged and must be sent again. Returns whether there
    /// are frames to send.
    /// </summary>
    private bool Fill()
    {
        if (_sent.Count > 0) return true;
        for (var size = 0; size < MaxAnswer && link.TryTake(out var frame); size += _sent[^1].Length)
        {
            _sent.Add(JsonSerializer.SerializeToUtf8Bytes(frame, Wire<AgentFrame>.Info));
            _last++;
        }

        return _sent.Count > 0;
    }
}
