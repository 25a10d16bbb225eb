namespace Cavra.Actors.WorkerAgent.Journal;

/// <summary>A record that is waiting to be written to the journal.</summary>
/// <param name="IsAwaited">Whether a caller is waiting for the record to become durable.</param>
internal sealed record PendingJournalWrite(JournalRecord Record, byte[] Line, bool IsAwaited, TaskCompletionSource Completion);

/// <summary>
/// Queues lines for the journal's writer thread. A line that no caller awaits is delayed by a few milliseconds or written with the next
/// awaited line, so that the awaited line does not wait for two syncs.
/// </summary>
internal sealed class JournalWriteQueue
{
    /// <summary>The maximum number of queued lines. Callers block while the queue is full.</summary>
    internal const int Capacity = 1024;

    private const int LingerMilliseconds = 25;
    private readonly object _lock = new();
    private List<PendingJournalWrite> _pending = [];
    private bool _hasAwaitedEntry;
    private bool _isWriterIdle;
    private bool _isClosed;

    /// <summary>Adds an entry, blocking while the queue is full.</summary>
    /// <exception cref="ObjectDisposedException">The queue is closed.</exception>
    internal void Enqueue(PendingJournalWrite entry)
    {
        lock (_lock)
        {
            while (_pending.Count == Capacity && !_isClosed)
                Monitor.Wait(_lock);
            ObjectDisposedException.ThrowIf(_isClosed, this);
            _pending.Add(entry);
            if (_isWriterIdle || _pending.Count == Capacity || (entry.IsAwaited && !_hasAwaitedEntry))
                Monitor.PulseAll(_lock);
            _isWriterIdle = false;
            _hasAwaitedEntry |= entry.IsAwaited;
        }
    }

    /// <summary>Blocks until lines are available and returns all of them in order. Returns null if the queue is closed and empty.</summary>
    /// <param name="emptyBuffer">An empty list that the queue reuses as its next buffer.</param>
    internal List<PendingJournalWrite>? DequeueAll(List<PendingJournalWrite> emptyBuffer)
    {
        lock (_lock)
        {
            // More lines usually follow a write, so linger before going idle. Those lines then do not need to wake the writer.
            WaitForMoreEntries();
            if (_pending.Count == 0)
            {
                _isWriterIdle = true;
                while (_pending.Count == 0 && !_isClosed)
                    Monitor.Wait(_lock);
                WaitForMoreEntries();
            }

            if (_pending.Count == 0)
                return null;
            if (_pending.Count == Capacity)
                Monitor.PulseAll(_lock);
            (var batch, _pending, _hasAwaitedEntry) = (_pending, emptyBuffer, false);
            return batch;
        }
    }

    /// <summary>Stops accepting entries. Entries that are already queued can still be dequeued.</summary>
    internal void Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            Monitor.PulseAll(_lock);
        }
    }

    private void WaitForMoreEntries()
    {
        var startedAt = Environment.TickCount64;
        while (!_hasAwaitedEntry && !_isClosed && _pending.Count < Capacity
            && LingerMilliseconds - (int)(Environment.TickCount64 - startedAt) is > 0 and var remainingMs)
            Monitor.Wait(_lock, remainingMs);
    }
}
