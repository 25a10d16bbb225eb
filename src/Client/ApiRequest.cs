using System.Collections;
using System.Net.Http.Headers;

namespace Cavra.Actors.Client;

/// <summary>A JSON request body. Only the fields that are set are sent, because an older server rejects fields that it does not know.</summary>
public class ApiRequest
{
    private readonly OrderedDictionary<string, object> _fields = new(StringComparer.Ordinal);

    /// <summary>Sets a field by its JSON name, for example one that a newer server has. Its typed property cannot be read afterward.</summary>
    public void Set(string field, ApiValue? value) => SetField(field, value);

    /// <summary>Copies the fields that are set to a request that accepts the same fields.</summary>
    public void CopyTo(ApiRequest other)
    {
        foreach (var (name, value) in _fields) other._fields[name] = value;
    }

    public HttpContent ToContent()
    {
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer)) WriteValue(writer, this);
        return new ByteArrayContent(buffer.ToArray()) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };
    }

    internal static void WriteValue(Utf8JsonWriter writer, object? value)
    {
        switch (value)
        {
            case null: writer.WriteNullValue(); break;
            case string text: writer.WriteStringValue(text); break;
            case long integer: writer.WriteNumberValue(integer); break;
            case double number: writer.WriteNumberValue(number); break;
            case bool flag: writer.WriteBooleanValue(flag); break;
            case DateTimeOffset time: writer.WriteStringValue(time); break;
            case ApiModel model: model.WriteTo(writer); break;
            case ApiRequest request: WriteObject(writer, request._fields); break;
            case IEnumerable<KeyValuePair<string, string>> map: WriteObject(writer, map); break;
            case IEnumerable<KeyValuePair<string, ApiValue>> map: WriteObject(writer, map); break;
            default: WriteArray(writer, (IEnumerable)value); break;
        }
    }

    private protected object? GetField(string name) => _fields.GetValueOrDefault(name);

    private protected void SetField(string name, object? value)
    {
        if (value is null) _fields.Remove(name);
        else _fields[name] = value;
    }

    private static void WriteObject<T>(Utf8JsonWriter writer, IEnumerable<KeyValuePair<string, T>> members)
    {
        writer.WriteStartObject();
        foreach (var (name, value) in members)
        {
            writer.WritePropertyName(name);
            WriteValue(writer, value);
        }

        writer.WriteEndObject();
    }

    private static void WriteArray(Utf8JsonWriter writer, IEnumerable items)
    {
        writer.WriteStartArray();
        foreach (var item in items) WriteValue(writer, item);
        writer.WriteEndArray();
    }
}
