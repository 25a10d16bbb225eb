using System.Text.Encodings.Web;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>Writes a runbook's normalized form as compact JSON. Null strings and empty lists are omitted.</summary>
internal sealed class NormalFormWriter
{
    private readonly Utf8JsonWriter _json;

    private NormalFormWriter(Utf8JsonWriter json) => _json = json;

    /// <summary>Serializes a value as a JSON object and returns the JSON text.</summary>
    public static string Serialize<T>(T value, Action<NormalFormWriter, T> writeFields)
    {
        using var stream = new MemoryStream();
        using (var json = new Utf8JsonWriter(stream, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            json.WriteStartObject();
            writeFields(new NormalFormWriter(json), value);
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(stream.GetBuffer(), 0, (int)stream.Length);
    }

    public void WriteString(string name, string? value)
    {
        if (value is not null)
            _json.WriteString(name, value);
    }

    public void WriteBoolean(string name, bool value) => _json.WriteBoolean(name, value);

    public void WriteDouble(string name, double value) => _json.WriteNumber(name, value);

    public void WriteInteger(string name, int? value)
    {
        if (value is { } number)
            _json.WriteNumber(name, number);
    }

    public void WriteDuration(string name, TimeSpan value) => _json.WriteString(name, DurationFormat.Format(value));

    public void WriteStringArray(string name, ImmutableArray<string> values, bool writeIfEmpty = false)
    {
        if (values.IsEmpty && !writeIfEmpty)
            return;
        _json.WriteStartArray(name);
        foreach (var value in values)
            _json.WriteStringValue(value);
        _json.WriteEndArray();
    }

    /// <summary>Writes a nested JSON object.</summary>
    /// <param name="writeFields">Writes the object's properties. Pass a static delegate to avoid an allocation.</param>
    public void WriteObject<T>(string name, T value, Action<NormalFormWriter, T> writeFields)
    {
        _json.WriteStartObject(name);
        writeFields(this, value);
        _json.WriteEndObject();
    }

    public void WriteObjectArray<T>(string name, ImmutableArray<T> items, Action<NormalFormWriter, T> writeFields)
    {
        if (items.IsEmpty)
            return;
        _json.WriteStartArray(name);
        foreach (var item in items)
        {
            _json.WriteStartObject();
            writeFields(this, item);
            _json.WriteEndObject();
        }

        _json.WriteEndArray();
    }
}
