using System.Collections.Concurrent;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Grains.Hosting;

/// <summary>A worker channel that records the frames sent to it.</summary>
internal sealed class RecordingChannel : IAgentChannel
{
    public ConcurrentQueue<SessionFrame> SentFrames { get; } = new();

    public TaskCompletionSource<string> Closed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public SemaphoreSlim FrameArrived { get; } = new(0);

    public Task Send(SessionFrame frame)
    {
        SentFrames.Enqueue(frame);
        FrameArrived.Release();
        return Task.CompletedTask;
    }

    public Task Close(string reason)
    {
        Closed.TrySetResult(reason);
        return Task.CompletedTask;
    }
}
