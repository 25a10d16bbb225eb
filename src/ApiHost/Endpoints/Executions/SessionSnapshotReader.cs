using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>
/// Reads the brief form and the pages of a session. The current state comes from the session's grain. A past state is replayed from the
/// stored events. Each read returns null if the tenant has no such session or the session has no such event.
/// </summary>
internal sealed class SessionSnapshotReader(IGrainFactory grains, ISessionReader reader)
{
    public Task<SessionView?> GetBriefViewAsync(SessionPosition position, CancellationToken cancellationToken) =>
        ReadAsync(position, viewer => viewer.GetBriefViewAsync(position.Tenant), snapshot => snapshot.BuildBriefView(), cancellationToken);

    public Task<StepPage?> ListStepsAsync(SessionPosition position, RunPageQuery query, CancellationToken cancellationToken) =>
        ReadAsync(position, viewer => viewer.ListStepsAsync(position.Tenant, query), snapshot => snapshot.ListSteps(query), cancellationToken);

    public Task<RunHostPage?> ListHostsAsync(SessionPosition position, RunPageQuery query, CancellationToken cancellationToken) =>
        ReadAsync(position, viewer => viewer.ListHostsAsync(position.Tenant, query), snapshot => snapshot.ListHosts(query), cancellationToken);

    public Task<StepHostPage?> ListStepHostsAsync(SessionPosition position, int step, RunPageQuery query, CancellationToken cancellationToken) =>
        ReadAsync(
            position, viewer => viewer.ListStepHostsAsync(position.Tenant, step, query), snapshot => snapshot.ListStepHosts(step, query),
            cancellationToken);

    /// <summary>Waits until the session ends or the timeout elapses.</summary>
    public Task WaitForEndAsync(SessionId session, TimeSpan timeout) => grains.GetGrain<ISessionViewer>(session.Value).WaitForEndAsync(timeout);

    private async Task<T?> ReadAsync<T>(
        SessionPosition position, Func<ISessionViewer, Task<T?>> readCurrent, Func<ISessionSnapshot, T> readReplayed,
        CancellationToken cancellationToken)
        where T : class
    {
        if (position.EventId is null) return await readCurrent(grains.GetGrain<ISessionViewer>(position.Session.Value));
        var snapshot = await reader.LoadSnapshotAsync(position.Tenant, position.Session, position.EventId, cancellationToken);
        return snapshot is null ? null : readReplayed(snapshot);
    }
}

/// <summary>Identifies a session's state just after an event, or its current state if <paramref name="EventId"/> is null.</summary>
internal readonly record struct SessionPosition(TenantId Tenant, SessionId Session, long? EventId = null);
