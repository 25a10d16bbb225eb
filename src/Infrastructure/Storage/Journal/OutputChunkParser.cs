using System.Buffers;

namespace Cavra.Actors.Storage.Journal;

/// <summary>Parses the chunk type and UTF-8 text from the payload of an <c>execution.step.output</c> event.</summary>
internal static class OutputChunkParser
{
    /// <summary>Returns the chunk type and the text length in bytes, or nulls if the payload is not an output chunk.</summary>
    internal static (string? Type, int? Bytes) ReadTypeAndLength(string payload)
    {
        var (type, data) = ParsePayload(payload, (ref Utf8JsonReader reader) =>
            (int?)(reader.ValueIsEscaped ? UnescapeString(ref reader).Length : reader.ValueSpan.Length)
        );
        return (type, data);
    }

    internal static byte[] ReadUtf8Text(string payload)
        => ParsePayload(
            payload, (ref Utf8JsonReader reader) => reader.ValueIsEscaped ? UnescapeString(ref reader) : reader.ValueSpan.ToArray()).Data ?? [];

    private delegate T JsonValueReader<T>(ref Utf8JsonReader reader);

    private static (string? Type, T? Data) ParsePayload<T>(string payload, JsonValueReader<T> readData)
    {
        var utf8 = ArrayPool<byte>.Shared.Rent(Encoding.UTF8.GetMaxByteCount(payload.Length));
        try
        {
            var reader = new Utf8JsonReader(utf8.AsSpan(0, Encoding.UTF8.GetBytes(payload, utf8)));
            string? type = null;
            T? data = default;
            while (reader.Read())
            {
                if (reader.TokenType != JsonTokenType.PropertyName || reader.CurrentDepth != 1) continue;
                var isType = reader.ValueTextEquals("chunk_type"u8);
                var isData = reader.ValueTextEquals("data"u8);
                reader.Read();
                if (reader.TokenType == JsonTokenType.String && isType) type = reader.GetString();
                else if (reader.TokenType == JsonTokenType.String && isData) data = readData(ref reader);
                else reader.Skip();
            }
            return (type, data);
        }
        catch (JsonException)
        {
            return default;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(utf8);
        }
    }

    private static byte[] UnescapeString(ref Utf8JsonReader reader)
    {
        var bytes = new byte[reader.ValueSpan.Length];
        return bytes[..reader.CopyString(bytes)];
    }
}
