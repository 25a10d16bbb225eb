using System.Buffers;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>Reads a binary request body without interpreting its content.</summary>
internal static class FileUploadReader
{
    /// <summary>
    /// Returns the request body. If the content type is wrong or the body is too large, writes an error response and returns null.
    /// </summary>
    /// <param name="tooLargeError">The error code to use if the body exceeds the limit.</param>
    public static async Task<byte[]?> ReadOrWriteProblemAsync(HttpContext context, int maxBytes, ApiError? tooLargeError = null)
    {
        // Requiring this content type prevents CSRF, because a cross-site HTML form cannot send it.
        if (context.Request.ContentType is not "application/octet-stream")
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.UnsupportedMediaType,
                "Send the file as raw bytes with the content type application/octet-stream.");
            return null;
        }

        var reader = context.Request.BodyReader;
        while (context.Request.ContentLength is null || context.Request.ContentLength <= maxBytes)
        {
            var result = await reader.ReadAsync(context.RequestAborted);
            if (result.Buffer.Length > maxBytes)
            {
                reader.AdvanceTo(result.Buffer.End);
                break;
            }

            if (result.IsCompleted)
            {
                var bytes = ChunkBufferPool.Rent((int)result.Buffer.Length);
                result.Buffer.CopyTo(bytes);
                reader.AdvanceTo(result.Buffer.End);
                return bytes;
            }

            reader.AdvanceTo(result.Buffer.Start, result.Buffer.End);
        }

        await ProblemResponseWriter.WriteAsync(context, tooLargeError ?? ApiError.BodyTooLarge, $"The file exceeds the limit of {maxBytes} bytes.");
        return null;
    }
}
