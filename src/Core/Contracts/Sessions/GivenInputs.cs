using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>
/// The inputs that a run was started with, stored so that the run can be repeated. Each value is JSON text, and the whole set is serialized
/// as one JSON object.
/// </summary>
[GenerateSerializer, Alias("cavra.given-inputs"), Immutable]
[JsonConverter(typeof(GivenInputsJsonConverter))]
public sealed record GivenInputs(ImmutableSortedDictionary<string, string> Json)
{
    /// <summary>
    /// The maximum total length of the stored inputs. Larger inputs are not stored at all, because rerunning with only some of them would
    /// do something different.
    /// </summary>
    public const int MaxTotalLength = 32 * 1024;

    /// <summary>The JSON text that a run has in place of a secret input's value.</summary>
    public const string MaskJson = "\"***\"";

    /// <summary>Replaces the values of the secret inputs with the mask.</summary>
    public static ImmutableSortedDictionary<string, string> Mask(ImmutableSortedDictionary<string, string> inputs, ImmutableArray<string> secrets)
    {
        var given = (secrets.IsDefault ? [] : secrets).Where(name => inputs.GetValueOrDefault(name) is not (null or "null" or "\"\""));
        return inputs.SetItems(given.Select(name => KeyValuePair.Create(name, MaskJson)));
    }

    /// <summary>Wraps the inputs for storage. Returns null if they are empty or exceed <see cref="MaxTotalLength"/>.</summary>
    public static GivenInputs? CreateIfStorable(ImmutableSortedDictionary<string, string> inputs) =>
        inputs.IsEmpty || inputs.Sum(i => i.Key.Length + i.Value.Length) > MaxTotalLength ? null : new(inputs);

    /// <inheritdoc/>
    public bool Equals(GivenInputs? other) => other is not null && Json.SequenceEqual(other.Json);

    /// <inheritdoc/>
    public override int GetHashCode() => Json.Count;
}

/// <summary>Reads and writes <see cref="GivenInputs"/> as an object.</summary>
public sealed class GivenInputsJsonConverter : JsonConverter<GivenInputs>
{
    /// <inheritdoc/>
    public override GivenInputs Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        using var document = JsonDocument.ParseValue(ref reader);
        return new(
            document.RootElement.EnumerateObject().ToImmutableSortedDictionary(i => i.Name, i => i.Value.GetRawText(), StringComparer.Ordinal)
        );
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, GivenInputs value, JsonSerializerOptions options)
    {
        writer.WriteStartObject();
        foreach (var (name, json) in value.Json)
        {
            writer.WritePropertyName(name);
            writer.WriteRawValue(json);
        }

        writer.WriteEndObject();
    }
}
