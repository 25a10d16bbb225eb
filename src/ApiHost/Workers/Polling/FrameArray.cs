using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Workers.Polling;

/// <summary>A body that is a JSON array of frames, each as its own bytes: one that is malformed does not take the others with it.</summary>
internal static class FrameArray
{
    /// <summary>The frames; null when a problem was answered. A body that is absent is an array without frames.</summary>
    public static async ValueTask<List<ReadOnlyMemory<byte>>?> Read(HttpContext context)
    {
        if (await RequestBody.Bytes(context, optional: true) is not { } body) return null;
        if (body.IsEmpty) return [];
        if (Split(body) is { } frames) return frames;
        await ProblemAnswer.Write(context, ApiError.MalformedBody, "The body must be a JSON array of frames.");
        return null;
    }

    private static List<ReadOnlyMemory<byte>>? Split(ReadOnlyMemory<byte> body)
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
