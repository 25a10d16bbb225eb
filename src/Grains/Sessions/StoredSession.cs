using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Grains.Sessions.Telemetry;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>The session as it stands in the store: loaded when it is not known, changed by its commits alone.</summary>
/// <param name="policy">The policy data in force for decisions.</param>
internal sealed partial class StoredSession(
    SessionContext context,
    ISessionJournal journal,
    ISessionListener listener,
    PolicyDataSource? policy,
    SessionTelemetry? telemetry,
    bool hasSecondJudge,
    IClusterFormat? format
)
{
    private static readonly TimeSpan MostAhead = TimeSpan.FromMinutes(1);
    private ImmutableArray<byte> _lastHash;
    private Task<bool>? _loading;

    /// <summary>True until the first call: nothing was read or written yet.</summary>
    private bool _untouched = true;

    /// <summary>The session; null when there is none.</summary>
    public Session? Current { get; private set; }

    /// <summary>True while memory may differ from the store: after an append of unknown outcome, or a load that failed.</summary>
    public bool IsStale { get; private set; } = true;

    /// <summary>The session is about to be created: there is nothing to read, and the append is the fence.</summary>
    public void ExpectNone()
    {
        if (_untouched && _loading is null) IsStale = _untouched = false;
    }

    /// <summary>Memory equals the store, or false: the store cannot be read now.</summary>
    public ValueTask<bool> Refresh()
    {
        if (!IsStale) return new(true);
        if (_loading is { } under) return new(under);
        var loading = Load();
        if (!loading.IsCompleted) _loading = loading;
        return new(loading);
    }

    /// <summary>The same when another activation may have written since: one row is read, and all of the session only if it has.</summary>
    public async ValueTask<bool> CatchUp()
    {
        if (!IsStale)
        {
            try
            {
                if (await journal.LastSeq(context.Id) != (Current?.LastSeq ?? 0)) IsStale = true;
            }
            catch (StoreUnavailableException e)
            {
                SessionLog.LoadFailed(context.Log, e, context.Id);
                return false;
            }
        }

        return await Refresh();
    }

    /// <summary>What a decision may use, now.</summary>
    /// <param name="tenant">Whose session it becomes, when there is none yet.</param>
    public DecisionContext Now(string by, TenantId? tenant = null)
    {
        var data = (Current?.Tenant ?? tenant) is { } whose ? policy?.Of(whose) : null;
        return new(context.Id, Milliseconds(InOrder(context.UtcNow)), by, context.Options, data)
        {
            HasSecondJudge = hasSecondJudge,
            MayGiveTargetsBack = format is null or { Level: >= FormatLevel.Fifth },
            Wall = context.Wall,
        };
    }

    /// <summary>
    /// Not before the last event, which another process may have stamped by a clock that was a little ahead. Beyond <see cref="MostAhead"/> that
    /// clock was wrong, and deadlines counted from its time would not come.
    /// </summary>
    private DateTimeOffset InOrder(DateTimeOffset now) =>
        Current is { } session && session.LastAt > now && session.LastAt - now < MostAhead ? session.LastAt : now;

    private static DateTimeOffset Milliseconds(DateTimeOffset at) => new(at.UtcTicks - (at.UtcTicks % TimeSpan.TicksPerMillisecond), TimeSpan.Zero);

    // Reads may interleave with a turn, so there is one load at a time and everybody waits for it: a slow one must not overwrite what came after.
    private async Task<bool> Load()
    {
        try
        {
            var history = await journal.Load(context.Id);
            Current = history is null ? null : SessionHistoryFold.Fold(history);
            _lastHash = history is null ? default : history.Events[^1].Hash;
            IsStale = false;
            var first = _untouched;
            _untouched = false;
            listener.Loaded(first);
            return true;
        }
        catch (StoreUnavailableException e)
        {
            SessionLog.LoadFailed(context.Log, e, context.Id);
            listener.LoadFailed();
            return false;
        }
        finally
        {
            _loading = null;
        }
    }
}
