namespace Cavra.Actors.WorkerAgent.Journal;

/// <param name="IsAwaited">Somebody waits until it is durable.</param>
internal sealed record JournalEntry(JournalRecord Record, byte[] Line, bool IsAwaited, TaskCompletionSource Done);

/// <summary>
/// Lines on their way to the journal's writer. A line that nobody waits for does not wake it: it goes a few milliseconds later, or with the next one
/// that somebody does wait for, which then does not wait for two syncs.
/// </summary>
internal sealed class JournalQueue
{
    /// <summary>Lines that may wait; callers with more wait until the writer has taken them.</summary>
    internal const int Most = 1024;

    private const int LingerMilliseconds = 5;
    private readonly object _gate = new();
    private List<JournalEntry> _waiting = [];
    private bool _isAwaited;
    private bool _isIdle;
    private bool _isClosed;

    /// <exception cref="ObjectDisposedException">It has been closed.</exception>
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

    /// <summary>Waits for lines and takes all of them, in their order; null when it has been closed and is empty.</summary>
    /// <param name="emptied">An empty list to go on with.</param>
    internal List<JournalEntry>? Take(List<JournalEntry> emptied)
    {
        lock (_gate)
        {
            // Right behind a write the next lines are likely: they need not wake the writer to make it wait.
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

    /// <summary>Nothing more comes in; what waits can still be taken.</summary>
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
