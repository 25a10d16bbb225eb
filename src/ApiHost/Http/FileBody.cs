using System.Buffers;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>Reads a body that is a file: exactly its bytes, whatever they are.</summary>
internal static class FileBody
{
    /// <summary>Its bytes; null when a problem was answered.</summary>
    /// <param name="limit">Most bytes.</param>
    /// <param name="tooLarge">The code for more than that.</param>
    public static async Task<byte[]?> Read(HttpContext context, int limit, ApiError? tooLarge = null)
    {
        // No form of another site can send this type.
        if (context.Request.ContentType is not "application/octet-stream")
        {
            await ProblemAnswer.Write(context, ApiError.UnsupportedMediaType,
                "Send the file as raw bytes with the content type application/octet-stream.");
            return null;
        }

        var reader = context.Request.BodyReader;
        while (context.Request.ContentLength is null || context.Request.ContentLength <= limit)
        {
            var read = await reader.ReadAsync(context.RequestAborted);
            if (read.Buffer.Length > limit)
            {
                reader.AdvanceTo(read.Buffer.End);
                break;
            }

            if (read.IsCompleted)
            {
                var bytes = read.Buffer.ToArray();
                reader.AdvanceTo(read.Buffer.End);
                return bytes;
            }

            reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }

        await ProblemAnswer.Write(context, tooLarge ?? ApiError.BodyTooLarge, $"The file exceeds the limit of {limit} bytes.");
        return null;
    }
}
