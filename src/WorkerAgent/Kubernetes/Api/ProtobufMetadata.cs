namespace Cavra.Actors.WorkerAgent.Kubernetes.Api;

/// <summary>Reads and sets the metadata of a Protobuf body. Its field numbers are the same for every kind of object.</summary>
internal static class ProtobufMetadata
{
    internal const int Name = 1;
    internal const int Namespace = 3;
    internal const int ResourceVersion = 6;

    private const int MaxFields = 10_000;

    // The object in its envelope, and the metadata in the object.
    private const int ObjectNumber = 2;
    private const int MetadataNumber = 1;

    /// <summary>Returns a text field, which is empty if it is not set. Returns null if the body cannot be read.</summary>
    internal static string? Read(ReadOnlySpan<byte> body, int number) =>
        ReadMessage(ReadMessage(ReadEnvelope(body), ObjectNumber), MetadataNumber) is { } metadata
            ? Encoding.UTF8.GetString(metadata.FindLast(field => field.Number == number).Bytes ?? [])
            : null;

    /// <summary>Returns the body with a text field set, or null if it cannot be read.</summary>
    internal static byte[]? TrySet(ReadOnlySpan<byte> body, int number, string text)
    {
        if (Read(body, number) is null)
            return null;

        // Protobuf merges repeated occurrences of a message field, so a second metadata field sets one value and keeps the rest.
        var addition = ProtobufCodec.WriteField(MetadataNumber, ProtobufCodec.WriteField(number, Encoding.UTF8.GetBytes(text)));
        var fields = ReadEnvelope(body)!.SelectMany(field =>
            ProtobufCodec.WriteField(field.Number, field.Number == ObjectNumber ? [.. field.Bytes!, .. addition] : field.Bytes!));
        return [.. ProtobufCodec.Magic, .. fields];
    }

    private static List<ProtobufField>? ReadEnvelope(ReadOnlySpan<byte> body)
    {
        var fields = body.StartsWith(ProtobufCodec.Magic) ? ProtobufCodec.ReadFields(body[ProtobufCodec.Magic.Length..], MaxFields) : null;
        return fields?.TrueForAll(field => field.Bytes is not null) == true ? fields : null;
    }

    /// <summary>Concatenates the occurrences of a message field, which is how Protobuf merges them.</summary>
    private static List<ProtobufField>? ReadMessage(List<ProtobufField>? parent, int number)
    {
        var parts = parent?.FindAll(field => field.Number == number);
        if (parts is not [_, ..] || parts.Exists(part => part.Bytes is null))
            return null;

        return ProtobufCodec.ReadFields([.. parts.SelectMany(part => part.Bytes!)], MaxFields);
    }
}
