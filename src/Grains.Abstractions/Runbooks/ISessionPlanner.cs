using Cavra.Actors.Operations;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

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
    /// <summary>
    /// Plans a run on any silo. The catalog plans drafts, which can use all of its runbooks. It also plans every request during a rolling
    /// upgrade, because silos of the previous release have no planner.
    /// </summary>
    public static async Task<PlanReply> PlanSessionAsync(
        this IGrainFactory grains, PlanRequest request, IClusterFormat format, CancellationToken cancellationToken = default)
    {
        // A silo of the previous release would start the run at once.
        if (request.Origin?.Window is not null && !format.Supports(FormatFeature.RunWindows))
            return new() { Problems = [Refusal.Create(ApiError.ClusterUpgrading, "A run cannot start later until all servers and workers are upgraded.")] };

        // A silo of the previous release would let a change start with a generated ticket.
        if (request.IsTicketGenerated && !format.Supports(FormatFeature.GeneratedTickets))
        {
            const string Detail = "Every run needs a ticket until all servers and workers are upgraded. Specify one with 'ticket_id'.";
            return new() { Problems = [Refusal.Create(ApiError.TicketRequired, Detail)] };
        }

        var reply = await SendAsync(grains, request, format, cancellationToken);
        if (request is not { DerivesProfile: true, Environment: { } environment }
            || (reply.Plan is { } plan ? plan.Environment == environment : reply.Problems[0].Code != ApiError.EnvironmentProfileNotDerivable))
            return reply;

        // A silo of the previous release ignored the environment. The runbook is not limited to it, so its standard profile applies.
        var profile = environment switch
        {
            TargetEnvironment.Prod => EnvironmentProfile.ProdStandard,
            TargetEnvironment.Staging => EnvironmentProfile.StagingStandard,
            _ => EnvironmentProfile.DevFlex,
        };
        return await SendAsync(grains, request with { DerivesProfile = false, EnvironmentProfile = profile }, format, cancellationToken);
    }

    private static Task<PlanReply> SendAsync(IGrainFactory grains, PlanRequest request, IClusterFormat format, CancellationToken cancellationToken) =>
        request.Draft is null && format.Supports(FormatFeature.PlannerGrain)
            ? grains.GetGrain<ISessionPlanner>(request.Actor.Tenant.Value).PlanSessionAsync(request, cancellationToken)
            : grains.GetGrain<IRunbookCatalog>(request.Actor.Tenant.Value).PlanSessionAsync(request, cancellationToken);
}
