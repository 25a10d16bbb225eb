using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Cavra.Actors.Client;

/// <summary>A value whose form the API does not fix, such as a runbook input, or a command that is a script or a list of arguments.</summary>
[JsonConverter(typeof(ApiValueConverter))]
public sealed class ApiValue(JsonElement json) : ApiModel<ApiValue>(json), IApiModel<ApiValue>
{
    public static ApiValue Null { get; } = Parse("null");

    /// <summary>The value for display. Items are joined by commas, Booleans are yes or no, and a missing value is empty.</summary>
    public string Text => ReadText(Json);

    public bool IsString => Json.ValueKind == JsonValueKind.String;

    public bool IsArray => Json.ValueKind == JsonValueKind.Array;

    public bool IsObject => Json.ValueKind == JsonValueKind.Object;

    public bool? Boolean => ReadBoolean(Json);

    /// <summary>The value if it is an integer, otherwise null.</summary>
    public long? Number => ReadInteger(Json);

    public IReadOnlyList<ApiValue> Items => field ??= ReadList(Json, Create);

    public IReadOnlyDictionary<string, ApiValue> Properties => field ??= ReadMap(Json, Create);

    public ApiValue this[string name] => new(GetMember(Encoding.UTF8.GetBytes(name)));

    public static implicit operator ApiValue(string? value) => FromObject(value);

    public static implicit operator ApiValue(long? value) => FromObject(value);

    public static implicit operator ApiValue(double? value) => FromObject(value);

    public static implicit operator ApiValue(bool? value) => FromObject(value);

    public static implicit operator ApiValue(DateTimeOffset? value) => FromObject(value);

    public static implicit operator ApiValue(string[]? value) => FromObject(value);

    public static ApiValue Create(JsonElement json) => new(json);

    public static ApiValue From(ApiModel model) => new(model.Json);

    public static ApiValue From(ApiRequest request) => FromObject(request);

    public static ApiValue FromItems(IEnumerable<ApiModel> items) => FromObject(items);

    public static ApiValue FromProperties(IEnumerable<KeyValuePair<string, ApiValue>> properties) => FromObject(properties);

    public static ApiValue Serialize<T>(T value, JsonTypeInfo<T> typeInfo) => new(JsonSerializer.SerializeToElement(value, typeInfo));

    private static ApiValue FromObject(object? value) => new(BuildJson(writer => ApiRequest.WriteValue(writer, value)));
}

/// <summary>Reads and writes an <see cref="ApiValue"/> as the JSON that it holds.</summary>
public sealed class ApiValueConverter : JsonConverter<ApiValue>
{
    public override ApiValue Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        new(JsonElement.ParseValue(ref reader));

    public override void Write(Utf8JsonWriter writer, ApiValue value, JsonSerializerOptions options) => value.WriteTo(writer);
}
