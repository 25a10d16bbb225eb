using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Dispatch;

/// <summary>Keys of the grains that match runs and workers.</summary>
public static class DispatchKeys
{
    /// <summary>The dispatcher of a tenant's environment: <c>tenant/environment</c>.</summary>
    public static string Of(TenantId tenant, TargetEnvironment environment) => $"{tenant.Value}/{environment switch
    {
        TargetEnvironment.Prod => "prod",
        TargetEnvironment.Staging => "staging",
        _ => "dev",
    }}";
}
