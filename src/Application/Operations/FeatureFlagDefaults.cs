using Cavra.Actors.Operations;

namespace Cavra.Actors.Application.Operations;

/// <summary>
/// The known feature flags and their default values, from the <c>FeatureFlags</c> configuration section. Both flags default to true.
/// </summary>
public sealed record FeatureFlagDefaults
{
    /// <summary>Default values by flag name. A flag that is not listed here does not exist.</summary>
    public ImmutableSortedDictionary<string, bool> Values { get; init; } =
        ImmutableSortedDictionary.CreateRange(
            StringComparer.Ordinal,
            new KeyValuePair<string, bool>[] { new(FeatureFlagNames.WorkerOrchestration, true), new(FeatureFlagNames.TaskWorkspace, true) }
        );
}
