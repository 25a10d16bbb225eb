using System.Text.Encodings.Web;

namespace Cavra.Actors.Notifications.Kinds;

/// <summary>Builds the JSON bodies of notification requests.</summary>
internal static class NoticeJson
{
    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static byte[] Write(Action<Utf8JsonWriter> members) => Whole(json =>
    {
        json.WriteStartObject();
        members(json);
        json.WriteEndObject();
    });

    /// <summary>Returns the UTF-8 bytes of any JSON value that the callback writes.</summary>
    public static byte[] Whole(Action<Utf8JsonWriter> value)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer, Options)) value(json);
        return buffer.ToArray();
    }

    /// <summary>Writes a property whose value is an object with string members.</summary>
    public static void Texts(this Utf8JsonWriter json, string name, params ReadOnlySpan<(string Name, string Text)> texts)
    {
        json.WriteStartObject(name);
        foreach (var (member, text) in texts) json.WriteString(member, text);
        json.WriteEndObject();
    }
}
