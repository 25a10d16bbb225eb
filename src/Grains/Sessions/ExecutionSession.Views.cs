using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Reads the session's current state.</summary>
internal sealed partial class ExecutionSession : ISessionViewer
{
    public async Task<SessionView?> GetViewAsync() =>
        await FindSessionAsync() is { } session ? SessionViewBuilder.BuildSessionView(session) : null;

    public async Task<SessionView?> GetBriefViewAsync(TenantId tenant) =>
        await ReadOverviewAsync(tenant, overview => overview.View) ?? (await GetSnapshotAsync(tenant))?.BuildBriefView();

    public async Task<StepPage?> ListStepsAsync(TenantId tenant, RunPageQuery query) =>
        await ReadOverviewAsync(tenant, overview => overview.FindPage(query)) ?? (await GetSnapshotAsync(tenant))?.ListSteps(query);

    public async Task<RunHostPage?> ListHostsAsync(TenantId tenant, RunPageQuery query) => (await GetSnapshotAsync(tenant))?.ListHosts(query);

    public async Task<StepHostPage?> ListStepHostsAsync(TenantId tenant, int stepNumber, RunPageQuery query) =>
        (await GetSnapshotAsync(tenant))?.ListStepHosts(stepNumber, query);

    public async Task<SessionView?> WaitForCompletionAsync(TimeSpan timeout)
    {
        await WaitForEndAsync(timeout);
        return await GetViewAsync();
    }

    public async Task WaitForEndAsync(TimeSpan timeout)
    {
        // If the database is unavailable, keep waiting. The end is reported as soon as the session can be loaded again.
        await _stored.TryEnsureLoadedAsync();
        if (_stored.Current is not { Ended: false } || _context.IsDeactivating) return;
        _endSignal ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            await _endSignal.Task.WaitAsync(timeout, _context.Time);
        }
        catch (TimeoutException)
        {
            // The session is still active. The caller reads its current state.
        }
    }

    /// <summary>Lets the callers that wait for the end return, so that a deactivation need not wait for them. Safe on any thread.</summary>
    internal void ReleaseWaiters() => _endSignal?.TrySetResult();

    /// <summary>
    /// Returns a state that includes every event that the caller may have read. Events and lists come from the store, which shows a commit
    /// before this grain gets its result.
    /// </summary>
    private async ValueTask<Session?> FindSessionAsync()
    {
        var known = await GetLastKnownSessionAsync();
        if (known is not null && !_stored.HasUnconfirmedCommit) return known;
        try
        {
            return await _stored.ReadLatestAsync() ?? known;
        }
        catch (StoreUnavailableException) when (known is not null)
        {
            return _stored.Current;
        }
    }

    private ValueTask<T?> ReadOverviewAsync<T>(TenantId tenant, Func<SessionOverview, T?> select)
        where T : class => _overview?.ReadOverviewOrLoadSessionAsync(tenant, select) ?? default;

    private async ValueTask<SessionSnapshot?> GetSnapshotAsync(TenantId tenant) =>
        await FindSessionAsync() is { } session && session.Tenant == tenant ? new(session) : null;
}
