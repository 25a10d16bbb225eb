using Cavra.Actors.Wire;

namespace Cavra.Actors.Targets;

/// <summary>The error codes that say that a step cannot use its target. Each released kind has its own.</summary>
public static class TargetErrorCodes
{
    public static ImmutableArray<ApiError> All { get; } =
        [ApiError.HostsInvalid, ApiError.KubeClusterInvalid, ApiError.DatabaseInvalid, ApiError.TargetInvalid];
}
