using System.Text.Encodings.Web;

namespace Cavra.Actors.Notifications.Kinds;

/// <summary>Builds the JSON bodies of notification requests.</summary>
internal static class NotificationJsonWriter
{
    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static byte[] SerializeObject(Action<Utf8JsonWriter> writeMembers) => SerializeValue(json =>
    {
        json.WriteStartObject();
        writeMembers(json);
        json.WriteEndObject();
    });

    /// <summary>Returns the UTF-8 bytes of any JSON value that the callback writes.</summary>
    public static byte[] SerializeValue(Action<Utf8JsonWriter> writeValue)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer, Options)) writeValue(json);
        return buffer.ToArray();
    }

    /// <summary>Writes a property whose value is an object with string members.</summary>
    public static void WriteStringObject(this Utf8JsonWriter json, string name, params ReadOnlySpan<(string Name, string Text)> members)
    {
        json.WriteStartObject(name);
        foreach (var (member, text) in members) json.WriteString(member, text);
        json.WriteEndObject();
    }
}
