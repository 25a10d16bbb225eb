using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Orleans.Serialization;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Keeps the stored overview of a large session up to date, and serves reads from it while the session is not in memory.</summary>
internal sealed class SessionOverviewCache(SessionContext context, StoredSession stored, ISessionOverviewStore store, Serializer serializer)
{
    private long _savedSeq;
    private bool _isSaving;

    /// <summary>
    /// Reads a part of the overview if the session is not in memory. Returns null if the caller must read the session instead. In that case,
    /// this method loads the session from the row that it has just read, so that a session without an overview costs no extra query.
    /// </summary>
    public async ValueTask<T?> ReadOverviewOrLoadSessionAsync<T>(TenantId tenant, Func<SessionOverview, T?> select)
        where T : class
    {
        if (stored is not { Current: null, IsStale: true }) return null;
        if (await store.FindSessionAsync(context.Id, SessionOverviewBuilder.BuildId) is not { } lookup) return null;
        var overview = lookup.Tenant == tenant && lookup.Overview is { } content ? DeserializeOrNull(content) : null;
        if (overview is not null) _savedSeq = overview.View.LastEventSeq;
        if (overview is not null && select(overview) is { } result) return result;
        return await stored.TryEnsureLoadedAsync(() => store.LoadHistoryAsync(lookup)) ? null : throw new StoreUnavailableException();
    }

    /// <summary>Saves an overview in the background if the session's current state needs one.</summary>
    public void ScheduleSave()
    {
        if (!_isSaving && stored.Current is { } session && SessionPlan.IsLarge(session.Plan.Steps)) _ = SaveAsync();
    }

    // An overview is only a cache, so a damaged one must not prevent reading the session. The next save replaces it.
    private SessionOverview? DeserializeOrNull(byte[] content)
    {
        try
        {
            return serializer.Deserialize<SessionOverview>(content);
        }
        catch (Exception e)
        {
            SessionLog.LogOverviewUnreadable(context.Log, e, context.Id);
            return null;
        }
    }

    // Saves again if the session changes during a save.
    private async Task SaveAsync()
    {
        _isSaving = true;
        try
        {
            while (stored is { IsStale: false, Current: { } session } && session.LastSeq != _savedSeq && SessionOverviewBuilder.ShouldStore(session))
            {
                var content = serializer.SerializeToArray(SessionOverviewBuilder.BuildOverview(session));
                await store.SaveOverviewAsync(context.Id, session.LastSeq, SessionOverviewBuilder.BuildId, content);
                _savedSeq = session.LastSeq;
            }
        }
        catch (Exception e)
        {
            // No retry is needed: the next load or commit saves the overview.
            SessionLog.LogOverviewNotSaved(context.Log, e, context.Id);
        }
        finally
        {
            _isSaving = false;
        }
    }
}
