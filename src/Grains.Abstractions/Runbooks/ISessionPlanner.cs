namespace Cavra.Actors.Runbooks;

/// <summary>Plans a tenant's runs. Keyed by tenant. Every silo has its own activation, so planning capacity grows with the cluster.</summary>
[Alias("cavra.ISessionPlanner")]
public interface ISessionPlanner : IGrainWithStringKey
{
    /// <summary>Same as <see cref="IRunbookCatalog.PlanSessionAsync"/>, except that drafts are not supported.</summary>
    [Alias("Plan"), AnyGateway]
    Task<PlanReply> PlanSessionAsync(PlanRequest request, CancellationToken cancellationToken = default);
}

/// <summary>Selects the grain that plans a request.</summary>
public static class SessionPlannerExtensions
{
    /// <summary>Plans a run on any silo. The catalog plans drafts, which can use all of its runbooks.</summary>
    public static Task<PlanReply> PlanSessionAsync(this IGrainFactory grains, PlanRequest request, CancellationToken cancellationToken = default) =>
        request.Draft is null
            ? grains.GetGrain<ISessionPlanner>(request.Actor.Tenant.Value).PlanSessionAsync(request, cancellationToken)
            : grains.GetGrain<IRunbookCatalog>(request.Actor.Tenant.Value).PlanSessionAsync(request, cancellationToken);
}
