using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks;

/// <summary>Tracks the sessions started for a delivery's alerts and enforces the hook's start limits.</summary>
internal sealed class AlertSessionTracker
{
    private readonly List<AlertSession> _sessions;
    private readonly Dictionary<(string Fingerprint, string StartsAt), AlertSession> _changed = [];
    private readonly int _maxStartsPerMinute, _maxActiveSessions;
    private int _recentStarts, _activeCount;

    internal AlertSessionTracker(HookHistory history, int maxStartsPerMinute, int maxActiveSessions)
    {
        _sessions = [.. history.Sessions];
        (_recentStarts, _activeCount, _maxStartsPerMinute, _maxActiveSessions) = (history.StartedCount, history.ActiveCount, maxStartsPerMinute,
            maxActiveSessions);
    }

    /// <summary>The changed records that must be saved.</summary>
    internal IReadOnlyCollection<AlertSession> Changed => _changed.Values;

    /// <summary>The limit that prevents another session from starting, as a message, or null if a session can start.</summary>
    internal string? BlockingReason =>
        _recentStarts >= _maxStartsPerMinute ? $"the webhook has started {_recentStarts} runs in the last minute (limit: {_maxStartsPerMinute})"
        : _activeCount >= _maxActiveSessions ? $"the webhook has {_activeCount} active runs (limit: {_maxActiveSessions})"
        : null;

    /// <summary>Returns the alert's active session, whichever firing started it, or else the session of this firing.</summary>
    internal AlertSession? FindSession(RoutedAlert alert) =>
        _sessions.Find(r => r.IsActive && r.Fingerprint == alert.Fingerprint)
        ?? _sessions.Find(r => r.Fingerprint == alert.Fingerprint && r.StartsAt == alert.StartsAt);

    internal void Add(AlertSession session)
    {
        (_recentStarts, _activeCount) = (_recentStarts + 1, _activeCount + 1);
        _sessions.Add(session);
        MarkChanged(session);
    }

    internal void MarkResolved(AlertSession session, DateTimeOffset now) => MarkChanged(session with { ResolvedAt = session.ResolvedAt ?? now });

    /// <summary>Updates the time at which the session's alert was last received, if the session tracks that time.</summary>
    internal void RecordAlertReceived(AlertSession session, DateTimeOffset now)
    {
        if (session.LastReportedAt is not null) MarkChanged(session with { LastReportedAt = now });
    }

    private void MarkChanged(AlertSession session) => _changed[(session.Fingerprint, session.StartsAt)] = session;
}

/// <summary>
/// Rate-limits start attempts, including refused ones, because each attempt compiles a plan. The count is in memory because it protects
/// only this process.
/// </summary>
internal sealed class StartAttemptLimiter
{
    private const int MaxAttemptsPerStart = 10;
    private long _minute;
    private int _count;

    /// <summary>Counts an attempt. Returns an error message if the limit is exceeded; otherwise null.</summary>
    internal string? RecordAttemptAndCheckLimit(int startsPerMinute, DateTimeOffset now)
    {
        var minute = now.UtcTicks / TimeSpan.TicksPerMinute;
        if (minute != _minute) (_minute, _count) = (minute, 0);
        return _count++ < startsPerMinute * MaxAttemptsPerStart
            ? null
            : $"the webhook tried to start {startsPerMinute * MaxAttemptsPerStart} runs in the last minute, and most of the attempts were rejected";
    }
}
