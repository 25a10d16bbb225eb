using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Unicode;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Credentials;

/// <summary>
/// Reads a secret from the request body directly into locked memory. The web server's input buffers briefly hold a copy, so they are zeroed
/// before they are released.
/// </summary>
internal static class SecretBodyReader
{
    /// <summary>The minimum number of characters in a secret. Masking shorter values would hide too much unrelated output.</summary>
    public const int MinSecretLength = 4;

    /// <summary>Returns the secret, or null after writing an error response. The caller must wipe the returned buffer.</summary>
    public static async Task<SecretBuffer?> ReadSecretOrWriteProblemAsync(HttpContext context)
    {
        if (context.Request.ContentType is not "application/octet-stream")
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.UnsupportedMediaType,
                "Send the value as raw bytes with the content type application/octet-stream.");
            return null;
        }

        var buffer = SecretBuffer.Create(SecretBuffer.MaxSecretBytes + 1);
        var length = await CopyBodyToBufferAsync(context, buffer);
        if (length > SecretBuffer.MaxSecretBytes)
        {
            buffer.Wipe();
            await ProblemResponseWriter.WriteAsync(
                context, ApiError.BodyTooLarge, $"The value exceeds the limit of {SecretBuffer.MaxSecretBytes} bytes.");
            return null;
        }

        buffer.Truncate(length);
        var problem = GetValidationError(buffer.GetSpan());
        if (problem is null) return buffer;
        buffer.Wipe();
        await ProblemResponseWriter.WriteValidationErrorAsync(context, "value", problem);
        return null;
    }

    private static string? GetValidationError(ReadOnlySpan<byte> value)
    {
        var characterCount = Utf8.IsValid(value) ? Encoding.UTF8.GetCharCount(value) : value.Length;
        if (characterCount < MinSecretLength)
            return $"must have at least {MinSecretLength} characters, because shorter values cannot be masked in output";
        return value.ContainsAnyExcept(" \t\r\n"u8) ? null : "must not be blank";
    }

    private static async Task<int> CopyBodyToBufferAsync(HttpContext context, SecretBuffer buffer)
    {
        var reader = context.Request.BodyReader;
        var totalBytes = 0;
        while (true)
        {
            var result = await reader.ReadAsync(context.RequestAborted);
            foreach (var segment in result.Buffer)
            {
                var bytesToCopy = Math.Min(segment.Length, buffer.Length - totalBytes);
                segment.Span[..bytesToCopy].CopyTo(buffer.GetSpan()[totalBytes..]);
                totalBytes += bytesToCopy;
                CryptographicOperations.ZeroMemory(MemoryMarshal.AsMemory(segment).Span);
            }

            reader.AdvanceTo(result.Buffer.End);
            if (result.IsCompleted || totalBytes > SecretBuffer.MaxSecretBytes) return totalBytes;
        }
    }
}
