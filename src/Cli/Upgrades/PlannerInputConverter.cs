using System.Text.Json.Serialization.Metadata;
using Cavra.Actors.Client;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>Converts API responses to the types that this release's planner takes.</summary>
internal static class PlannerInputConverter
{
    internal static T Parse<T>(ApiModel model) =>
        JsonSerializer.Deserialize(model.ToJsonString(), (JsonTypeInfo<T>)WireJson.Options.GetTypeInfo(typeof(T)))!;

    internal static T? ParseName<T>(string name)
        where T : struct, Enum => WireNames<T>.TryParse(name, out var value) ? value : null;

    /// <summary>Returns the inputs of a run or schedule, each as JSON text.</summary>
    internal static ImmutableSortedDictionary<string, string> ReadInputs(ApiValue inputs) =>
        inputs.Properties.ToImmutableSortedDictionary(input => input.Key, input => input.Value.ToJsonString(), StringComparer.Ordinal);
}
