using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Grains.Sessions.Telemetry;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>The in-memory copy of a stored session. It is reloaded when stale and changes only through commits.</summary>
/// <param name="policy">The source of the active policy for decisions.</param>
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

    /// <summary>True until this activation first accesses the store.</summary>
    private bool _untouched = true;

    /// <summary>The session, or null if it does not exist.</summary>
    public Session? Current { get; private set; }

    /// <summary>
    /// Whether the in-memory state may differ from the store, as it can after a failed load or an append with an unknown outcome.
    /// </summary>
    public bool IsStale { get; private set; } = true;

    /// <summary>
    /// Skips the initial load because the session is about to be created. If the session already exists, the append conflicts.
    /// </summary>
    public void ExpectNone()
    {
        if (_untouched && _loading is null) IsStale = _untouched = false;
    }

    /// <summary>Loads the session if the in-memory state is stale. Returns false if the store cannot be read.</summary>
    public ValueTask<bool> Refresh()
    {
        if (!IsStale) return new(true);
        if (_loading is { } under) return new(under);
        var loading = Load();
        if (!loading.IsCompleted) _loading = loading;
        return new(loading);
    }

    /// <summary>
    /// Reads the last sequence number and reloads the session only if it is stale or another activation has written. Returns false if the
    /// store cannot be read.
    /// </summary>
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

    /// <summary>Creates the context for a decision at the current time.</summary>
    /// <param name="tenant">The tenant to use if the session does not exist yet.</param>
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
    /// Returns a time that is not earlier than the last event, which a server with a slightly fast clock may have stamped. A lead beyond
    /// <see cref="MostAhead"/> is ignored, because deadlines based on a wrong clock would not be reached.
    /// </summary>
    private DateTimeOffset InOrder(DateTimeOffset now) =>
        Current is { } session && session.LastAt > now && session.LastAt - now < MostAhead ? session.LastAt : now;

    private static DateTimeOffset Milliseconds(DateTimeOffset at) => new(at.UtcTicks - (at.UtcTicks % TimeSpan.TicksPerMillisecond), TimeSpan.Zero);

    // Reads can interleave with a turn, so all callers share a single load. Otherwise a slow load could overwrite newer state.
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
