using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks;

/// <summary>Tracks the sessions started for a delivery's alerts and enforces the hook's start limits.</summary>
internal sealed class AlertRuns
{
    private readonly List<HookRun> _runs;
    private readonly Dictionary<(string Fingerprint, string StartsAt), HookRun> _changed = [];
    private readonly int _startsPerMinute, _liveRuns;
    private int _started, _live;

    internal AlertRuns(HookHistory history, int startsPerMinute, int liveRuns)
    {
        _runs = [.. history.Runs];
        (_started, _live, _startsPerMinute, _liveRuns) = (history.Started, history.Live, startsPerMinute, liveRuns);
    }

    /// <summary>The changed records that must be saved.</summary>
    internal IReadOnlyCollection<HookRun> Changed => _changed.Values;

    /// <summary>The limit that prevents another session from starting, as a message, or null if a session can start.</summary>
    internal string? Limit => _started >= _startsPerMinute ? $"the webhook has started {_started} runs in the last minute (limit: {_startsPerMinute})"
        : _live >= _liveRuns ? $"the webhook has {_live} active runs (limit: {_liveRuns})"
        : null;

    /// <summary>Returns the alert's active session, whichever firing started it, or else the session of this firing.</summary>
    internal HookRun? Of(RoutedAlert alert) =>
        _runs.Find(r => r.IsLive && r.Fingerprint == alert.Fingerprint)
        ?? _runs.Find(r => r.Fingerprint == alert.Fingerprint && r.StartsAt == alert.StartsAt);

    internal void Add(HookRun run)
    {
        (_started, _live) = (_started + 1, _live + 1);
        _runs.Add(run);
        Change(run);
    }

    internal void Resolve(HookRun run, DateTimeOffset now) => Change(run with { ResolvedAt = run.ResolvedAt ?? now });

    /// <summary>Updates the time at which the session's alert was last received, if the session tracks that time.</summary>
    internal void Hear(HookRun run, DateTimeOffset now)
    {
        if (run.HeardAt is not null) Change(run with { HeardAt = now });
    }

    private void Change(HookRun run) => _changed[(run.Fingerprint, run.StartsAt)] = run;
}

/// <summary>
/// Rate-limits start attempts, including refused ones, because each attempt compiles a plan. The count is in memory because it protects
/// only this process.
/// </summary>
internal sealed class StartAttempts
{
    private const int PerStart = 10;
    private long _minute;
    private int _count;

    /// <summary>Counts an attempt. Returns an error message if the limit is exceeded; otherwise null.</summary>
    internal string? Limit(int startsPerMinute, DateTimeOffset now)
    {
        var minute = now.UtcTicks / TimeSpan.TicksPerMinute;
        if (minute != _minute) (_minute, _count) = (minute, 0);
        return _count++ < startsPerMinute * PerStart
            ? null
            : $"the webhook tried to start {startsPerMinute * PerStart} runs in the last minute, and most were rejected";
    }
}
