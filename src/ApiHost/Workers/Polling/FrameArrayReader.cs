using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Workers.Polling;

/// <summary>Splits a request body that is a JSON array into raw frames, so that one malformed frame does not invalidate the others.</summary>
internal static class FrameArrayReader
{
    /// <summary>Returns the raw frames, or null after writing an error response. A missing body is treated as an empty array.</summary>
    public static async ValueTask<List<ReadOnlyMemory<byte>>?> ReadFramesOrWriteProblemAsync(HttpContext context)
    {
        if (await RequestBodyReader.ReadJsonBytesAsync(context, optional: true) is not { } body)
            return null;
        if (body.IsEmpty) return [];
        var frames = SplitJsonArray(body);
        if (frames is not null) return frames;
        await ProblemResponseWriter.WriteAsync(context, ApiError.MalformedBody, "The body must be a JSON array of worker protocol messages.");
        return null;
    }

    private static List<ReadOnlyMemory<byte>>? SplitJsonArray(ReadOnlyMemory<byte> body)
    {
        var frames = new List<ReadOnlyMemory<byte>>();
        try
        {
            var reader = new Utf8JsonReader(body.Span);
            if (!reader.Read() || reader.TokenType != JsonTokenType.StartArray) return null;
            while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
            {
                var start = (int)reader.TokenStartIndex;
                reader.Skip();
                frames.Add(body[start..(int)reader.BytesConsumed]);
            }

            return reader.Read() ? null : frames;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
