using System.Text.Json.Serialization.Metadata;
using Cavra.Actors.Client;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>Converts API responses to the types that this release's planner takes.</summary>
internal static class PlannerInputConverter
{
    internal static T Parse<T>(ApiModel model) =>
        JsonSerializer.Deserialize(model.ToJsonString(), (JsonTypeInfo<T>)WireJson.Options.GetTypeInfo(typeof(T)))!;

    internal static T? ParseName<T>(string name)
        where T : struct, Enum => WireNames<T>.TryParse(name, out var value) ? value : null;

    /// <summary>Returns the inputs of a run or schedule, each as JSON text. Secret values are left out, because the server shows none.</summary>
    internal static ImmutableSortedDictionary<string, string> ReadInputs(ApiValue inputs) => inputs.Properties
        .Select(input => KeyValuePair.Create(input.Key, input.Value.ToJsonString()))
        .Where(input => input.Value != Sessions.GivenInputs.MaskJson && !SecretInputCipher.IsStored(input.Value))
        .ToImmutableSortedDictionary(StringComparer.Ordinal);
}
