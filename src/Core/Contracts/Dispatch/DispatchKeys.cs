using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Dispatch;

/// <summary>Builds the keys of the grains that match sessions with workers.</summary>
public static class DispatchKeys
{
    /// <summary>Returns the dispatcher's grain key in the form <c>tenant/environment</c>.</summary>
    public static string ForEnvironment(TenantId tenant, TargetEnvironment environment) => $"{tenant.Value}/{environment switch
    {
        TargetEnvironment.Prod => "prod",
        TargetEnvironment.Staging => "staging",
        _ => "dev",
    }}";
}
