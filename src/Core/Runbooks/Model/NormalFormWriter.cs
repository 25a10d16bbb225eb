using System.Text.Encodings.Web;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>Writes a runbook's normalized form as compact JSON. Null strings and empty lists are omitted.</summary>
internal sealed class NormalFormWriter
{
    private readonly Utf8JsonWriter _json;

    private NormalFormWriter(Utf8JsonWriter json) => _json = json;

    /// <summary>Serializes a value as a JSON object and returns the JSON text.</summary>
    public static string Write<T>(T of, Action<NormalFormWriter, T> fields)
    {
        using var stream = new MemoryStream();
        using (var json = new Utf8JsonWriter(stream, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            json.WriteStartObject();
            fields(new NormalFormWriter(json), of);
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(stream.GetBuffer(), 0, (int)stream.Length);
    }

    public void Text(string name, string? value)
    {
        if (value is not null)
            _json.WriteString(name, value);
    }

    public void Flag(string name, bool value) => _json.WriteBoolean(name, value);

    public void Fraction(string name, double value) => _json.WriteNumber(name, value);

    public void Number(string name, int? value)
    {
        if (value is { } number)
            _json.WriteNumber(name, number);
    }

    public void Duration(string name, TimeSpan value) => _json.WriteString(name, DurationText.Format(value));

    public void Texts(string name, ImmutableArray<string> values, bool always = false)
    {
        if (values.IsEmpty && !always)
            return;
        _json.WriteStartArray(name);
        foreach (var value in values)
            _json.WriteStringValue(value);
        _json.WriteEndArray();
    }

    /// <summary>Writes a nested JSON object.</summary>
    /// <param name="fields">Writes the object's properties. Pass a static delegate to avoid an allocation.</param>
    public void Object<T>(string name, T of, Action<NormalFormWriter, T> fields)
    {
        _json.WriteStartObject(name);
        fields(this, of);
        _json.WriteEndObject();
    }

    public void List<T>(string name, ImmutableArray<T> items, Action<NormalFormWriter, T> fields)
    {
        if (items.IsEmpty)
            return;
        _json.WriteStartArray(name);
        foreach (var item in items)
        {
            _json.WriteStartObject();
            fields(this, item);
            _json.WriteEndObject();
        }

        _json.WriteEndArray();
    }
}
