using System.Buffers;
using System.Collections.ObjectModel;

namespace Cavra.Actors.Client;

/// <summary>A model that can be created as a view of JSON.</summary>
public interface IApiModel<out TSelf>
{
    static abstract TSelf Create(JsonElement json);
}

/// <summary>One page of a list.</summary>
public interface IApiPage<out TItem>
{
    JsonElement Json { get; }

    IReadOnlyList<TItem> Items { get; }

    /// <summary>The cursor of the next page, or an empty string on the last page.</summary>
    string NextCursor { get; }
}

/// <summary>
/// A read-only view of a response. The server may be older or newer than this client, so a missing field reads as an empty value, and
/// unknown fields and enum values are kept.
/// </summary>
public abstract class ApiModel(JsonElement json)
{
    /// <summary>The JSON exactly as the server sent it.</summary>
    public JsonElement Json { get; } = json;

    /// <summary>Whether the response has this value and it is not null.</summary>
    public bool Exists => Json.ValueKind is not (JsonValueKind.Undefined or JsonValueKind.Null);

    /// <summary>Returns whether the response has a value for a property. Pass the property's <c>nameof</c>.</summary>
    public bool Has(string property) => Json.ValueKind == JsonValueKind.Object && Json.EnumerateObject().Any(member =>
        member.Value.ValueKind != JsonValueKind.Null
        && member.Name.Replace("_", "", StringComparison.Ordinal).Equals(property, StringComparison.OrdinalIgnoreCase));

    public string ToJsonString() => Exists ? Json.GetRawText() : "null";

    public override string ToString() => ReadText(Json);

    internal static JsonElement BuildJson(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer)) write(writer);
        return JsonElement.Parse(buffer.WrittenSpan);
    }

    internal static JsonElement CreatePage(IEnumerable<ApiModel> items) =>
        ApiValue.FromProperties([new("items", ApiValue.FromItems(items)), new("next_cursor", ApiValue.Null)]).Json;

    internal void WriteTo(Utf8JsonWriter writer)
    {
        if (Exists) Json.WriteTo(writer);
        else writer.WriteNullValue();
    }

    private protected static string ReadText(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Undefined or JsonValueKind.Null => "",
        JsonValueKind.String => value.GetString()!,
        JsonValueKind.True => "yes",
        JsonValueKind.False => "no",
        JsonValueKind.Array => string.Join(", ", ReadList(value, ReadText)),
        _ => value.GetRawText(),
    };

    private protected static long? ReadInteger(JsonElement value) =>
        value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out var number) ? number : null;

    private protected static double? ReadNumber(JsonElement value) => value.ValueKind == JsonValueKind.Number ? value.GetDouble() : null;

    private protected static bool? ReadBoolean(JsonElement value) =>
        value.ValueKind is JsonValueKind.True or JsonValueKind.False ? value.GetBoolean() : null;

    private protected static DateTimeOffset? ReadTime(JsonElement value) =>
        DateTimeOffset.TryParse(ReadText(value), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) ? time : null;

    private protected static IReadOnlyList<T> ReadList<T>(JsonElement value, Func<JsonElement, T> readItem)
    {
        if (value.ValueKind != JsonValueKind.Array) return [];
        var items = new List<T>(value.GetArrayLength());
        foreach (var item in value.EnumerateArray()) items.Add(readItem(item));
        return items;
    }

    private protected static IReadOnlyDictionary<string, T> ReadMap<T>(JsonElement value, Func<JsonElement, T> readItem)
    {
        if (value.ValueKind != JsonValueKind.Object) return ReadOnlyDictionary<string, T>.Empty;
        var map = new OrderedDictionary<string, T>(StringComparer.Ordinal);
        foreach (var member in value.EnumerateObject()) map[member.Name] = readItem(member.Value);
        return map;
    }

    private protected JsonElement GetMember(ReadOnlySpan<byte> name) =>
        Json.ValueKind == JsonValueKind.Object && Json.TryGetProperty(name, out var value) ? value : default;

    private protected JsonElement ReplaceItems(IEnumerable<ApiModel> items) => ApiValue.FromProperties(ApiValue.From(this).Properties
        .Select(member => member.Key == "items" ? KeyValuePair.Create(member.Key, ApiValue.FromItems(items)) : member)).Json;
}

/// <inheritdoc/>
public abstract class ApiModel<TSelf>(JsonElement json) : ApiModel(json)
    where TSelf : IApiModel<TSelf>
{
    /// <summary>A view in which every field is missing.</summary>
    public static TSelf Empty => TSelf.Create(default);

    /// <exception cref="JsonException">The text is not JSON.</exception>
    public static TSelf Parse(string text) => TSelf.Create(JsonElement.Parse(text));
}
