using System.Text.Json.Serialization;

namespace Cavra.Actors.Schedules;

/// <summary>A schedule's runbook inputs by name, each as JSON text. Serialized as a single JSON object.</summary>
[GenerateSerializer, Alias("cavra.schedule-inputs"), Immutable]
[JsonConverter(typeof(ScheduleInputsJsonConverter))]
public sealed record ScheduleInputs(ImmutableSortedDictionary<string, string> Json)
{
    public static ScheduleInputs None { get; } = new(ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal));
}

/// <summary>Reads and writes <see cref="ScheduleInputs"/> as a plain JSON object of the input values.</summary>
public sealed class ScheduleInputsJsonConverter : JsonConverter<ScheduleInputs>
{
    /// <inheritdoc/>
    public override ScheduleInputs Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        using var document = JsonDocument.ParseValue(ref reader);
        if (document.RootElement.ValueKind != JsonValueKind.Object) throw new JsonException("inputs must be an object");
        var inputs = document.RootElement.EnumerateObject();
        return new(inputs.ToImmutableSortedDictionary(p => p.Name, p => p.Value.GetRawText(), StringComparer.Ordinal));
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, ScheduleInputs value, JsonSerializerOptions options)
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
