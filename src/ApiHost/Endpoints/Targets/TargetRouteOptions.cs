using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Targets;

/// <summary>What distinguishes the standard routes of one kind of target.</summary>
/// <param name="Path">The collection's path, such as <c>/api/v1/hosts</c>.</param>
/// <param name="Noun">The kind's name in the API reference, such as <c>Kubernetes cluster</c>.</param>
/// <param name="RequestName">The schema name of the request body.</param>
internal sealed record TargetRouteOptions(string Path, string Noun, string RequestName)
{
    public IComparer<string> NameOrder { get; init; } = StringComparer.Ordinal;

    public string? BodyExample { get; init; }

    public required ImmutableArray<ApiError> PutErrorCodes { get; init; }

    public ImmutableArray<ApiError> DeleteErrorCodes { get; init; } = [ApiError.VersionConflict];

    /// <summary>A sentence that follows the summary of the DELETE route.</summary>
    public string? DeleteRemark { get; init; }
}
