using Microsoft.AspNetCore.Authorization;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>Summarizes an endpoint's authorization metadata for the OpenAPI document and the reference pages.</summary>
/// <param name="Roles">The caller needs one of these. Empty for anonymous and worker endpoints.</param>
/// <param name="BreakGlassRole">A role that is also allowed during break-glass.</param>
internal sealed record EndpointAuthorizationSummary(
    bool IsAnonymous, bool IsWorker, bool IsSocket, bool RequiresPerson, ImmutableArray<string> Roles, string? BreakGlassRole)
{
    /// <summary>
    /// Builds the summary from the endpoint's metadata. Returns null if the endpoint has no policy and does not allow anonymous requests.
    /// </summary>
    public static EndpointAuthorizationSummary? FromEndpoint(Endpoint endpoint)
    {
        var policies = endpoint.Metadata.GetOrderedMetadata<AuthorizationPolicy>();
        var isAnonymous = endpoint.Metadata.GetMetadata<IAllowAnonymous>() is not null;
        if (policies.Count == 0 && !isAnonymous) return null;

        var requirements = policies.SelectMany(policy => policy.Requirements).ToList();
        var narrowest = requirements.OfType<RoleRequirement>().LastOrDefault();
        return new(
            isAnonymous,
            IsWorker: policies.Contains(AccessPolicies.Worker),
            IsSocket: endpoint.Metadata.GetMetadata<DeferredAuthenticationMetadata>() is not null,
            RequiresPerson: requirements.OfType<HumanCallerRequirement>().Any(),
            narrowest?.Roles ?? [],
            narrowest?.BreakGlassRole);
    }
}

/// <summary>Marks a WebSocket endpoint that checks the token after the upgrade, so that it can report a failure with a close code.</summary>
internal sealed class DeferredAuthenticationMetadata : IAllowAnonymous;
