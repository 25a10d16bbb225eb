using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.ApiHost.Workers.Polling;

/// <summary>
/// The HTTP wire of an <see cref="AgentLink"/>. What went down is kept until a later request says that it came: an answer may be lost on its way,
/// and the channel lives on.
/// </summary>
internal sealed class PolledChannel(AgentLink link)
{
    private const int MaxAnswer = 1 << 20;
    private readonly Lock _gate = new();
    private readonly List<byte[]> _sent = [];
    private CancellationTokenSource? _waiting;
    private Task _handing = Task.CompletedTask;
    private long _last;

    /// <summary>The channel itself.</summary>
    public AgentLink Link => link;

    /// <summary>Number of the last frame that went down; each has one more than the one before.</summary>
    public long Last
    {
        get
        {
            lock (_gate) return _last;
        }
    }

    /// <summary>Takes frames to be reported; false when those of an earlier request still wait to be taken.</summary>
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
    /// The frames after a number, which says that all up to it came. Waits for the first; a later request ends the wait, and gets them instead.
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
                // Nothing came in time, a later request asks, or the channel ends.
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
            // The channel has ended: the worker sends them again on the next.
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

    /// <summary>Takes what is there, unless something is still to be confirmed: then that is the answer once more.</summary>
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
