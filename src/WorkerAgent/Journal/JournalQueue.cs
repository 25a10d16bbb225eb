namespace Cavra.Actors.WorkerAgent.Journal;

/// <summary>A record that is waiting to be written to the journal.</summary>
/// <param name="IsAwaited">Whether a caller is waiting for the record to become durable.</param>
internal sealed record JournalEntry(JournalRecord Record, byte[] Line, bool IsAwaited, TaskCompletionSource Done);

/// <summary>
/// Queues lines for the journal's writer thread. A line that no caller awaits is delayed by a few milliseconds or written with the next
/// awaited line, so that the awaited line does not wait for two syncs.
/// </summary>
internal sealed class JournalQueue
{
    /// <summary>The maximum number of queued lines. Callers block while the queue is full.</summary>
    internal const int Most = 1024;

    private const int LingerMilliseconds = 5;
    private readonly object _gate = new();
    private List<JournalEntry> _waiting = [];
    private bool _isAwaited;
    private bool _isIdle;
    private bool _isClosed;

    /// <summary>Adds an entry, blocking while the queue is full.</summary>
    /// <exception cref="ObjectDisposedException">The queue is closed.</exception>
    internal void Add(JournalEntry entry)
    {
        lock (_gate)
        {
            while (_waiting.Count == Most && !_isClosed)
                Monitor.Wait(_gate);
            ObjectDisposedException.ThrowIf(_isClosed, this);
            _waiting.Add(entry);
            if (_isIdle || _waiting.Count == Most || (entry.IsAwaited && !_isAwaited))
                Monitor.PulseAll(_gate);
            _isIdle = false;
            _isAwaited |= entry.IsAwaited;
        }
    }

    /// <summary>Blocks until lines are available and returns all of them in order. Returns null if the queue is closed and empty.</summary>
    /// <param name="emptied">An empty list that the queue reuses as its next buffer.</param>
    internal List<JournalEntry>? Take(List<JournalEntry> emptied)
    {
        lock (_gate)
        {
            // More lines usually follow a write, so linger before going idle. Those lines then do not need to wake the writer.
            Linger();
            if (_waiting.Count == 0)
            {
                _isIdle = true;
                while (_waiting.Count == 0 && !_isClosed)
                    Monitor.Wait(_gate);
                Linger();
            }

            if (_waiting.Count == 0)
                return null;
            if (_waiting.Count == Most)
                Monitor.PulseAll(_gate);
            (var taken, _waiting, _isAwaited) = (_waiting, emptied, false);
            return taken;
        }
    }

    /// <summary>Stops accepting entries. Entries that are already queued can still be dequeued.</summary>
    internal void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            Monitor.PulseAll(_gate);
        }
    }

    private void Linger()
    {
        var since = Environment.TickCount64;
        while (!_isAwaited && !_isClosed && _waiting.Count < Most && LingerMilliseconds - (int)(Environment.TickCount64 - since) is > 0 and var left)
            Monitor.Wait(_gate, left);
    }
}
