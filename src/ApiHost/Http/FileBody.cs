using System.Buffers;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>Reads a binary request body without interpreting its content.</summary>
internal static class FileBody
{
    /// <summary>
    /// Returns the request body. If the content type is wrong or the body is too large, writes an error response and returns null.
    /// </summary>
    /// <param name="tooLarge">The error code to use if the body exceeds the limit.</param>
    public static async Task<byte[]?> Read(HttpContext context, int limit, ApiError? tooLarge = null)
    {
        // Requiring this content type prevents CSRF, because a cross-site HTML form cannot send it.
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
