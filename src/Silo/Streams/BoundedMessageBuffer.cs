using System.Diagnostics.CodeAnalysis;

namespace Cavra.Actors.Silo.Streams;

/// <summary>A queue that drops its oldest messages when it exceeds a count or a size. It is not thread-safe.</summary>
internal sealed class BoundedMessageBuffer
{
    public const int MaxCount = 4096;
    public const int MaxBytes = 8 << 20;

    private readonly Queue<(StreamMessage Message, long Bytes)> _messages = new();
    private long _bytes;

    public int Count => _messages.Count;

    public IEnumerable<StreamMessage> Messages => _messages.Select(static entry => entry.Message);

    public void Add(StreamMessage message)
    {
        var bytes = message.EstimateBytes();
        _messages.Enqueue((message, bytes));
        _bytes += bytes;
        while (_messages.Count > MaxCount || _bytes > MaxBytes) TryTake(out _);
    }

    public bool TryTake([NotNullWhen(true)] out StreamMessage? message)
    {
        _messages.TryDequeue(out var entry);
        _bytes -= entry.Bytes;
        message = entry.Message;
        return message is not null;
    }
}
