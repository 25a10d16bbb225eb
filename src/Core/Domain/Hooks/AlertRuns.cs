using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks;

/// <summary>The runs of a delivery's alerts, and how many more may start.</summary>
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

    /// <summary>What is to be stored.</summary>
    internal IReadOnlyCollection<HookRun> Changed => _changed.Values;

    /// <summary>Why nothing more may be started now; null when something may.</summary>
    internal string? Limit => _started >= _startsPerMinute ? $"the webhook has started {_started} runs in the last minute (limit: {_startsPerMinute})"
        : _live >= _liveRuns ? $"the webhook has {_live} active runs (limit: {_liveRuns})"
        : null;

    /// <summary>The live run of an alert, whenever it began; else the one that this firing of it has had.</summary>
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

    /// <summary>Notes that a delivery named the alert of a run, if its silence would mean something.</summary>
    internal void Hear(HookRun run, DateTimeOffset now)
    {
        if (run.HeardAt is not null) Change(run with { HeardAt = now });
    }

    private void Change(HookRun run) => _changed[(run.Fingerprint, run.StartsAt)] = run;
}

/// <summary>Bounds starts that are refused, too: each costs a plan. Counted in memory, for the load that it holds off is this process's.</summary>
internal sealed class StartAttempts
{
    private const int PerStart = 10;
    private long _minute;
    private int _count;

    /// <summary>Counts one more; why there may be none now, or null.</summary>
    internal string? Limit(int startsPerMinute, DateTimeOffset now)
    {
        var minute = now.UtcTicks / TimeSpan.TicksPerMinute;
        if (minute != _minute) (_minute, _count) = (minute, 0);
        return _count++ < startsPerMinute * PerStart
            ? null
            : $"the webhook tried to start {startsPerMinute * PerStart} runs in the last minute, and most were rejected";
    }
}
