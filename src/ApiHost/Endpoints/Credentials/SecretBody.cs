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
internal static class SecretBody
{
    /// <summary>The minimum number of characters in a secret. Masking shorter values would hide too much unrelated output.</summary>
    public const int ShortestSecret = 4;

    /// <summary>Returns the secret, or null after writing an error response. The caller must wipe the returned buffer.</summary>
    public static async Task<SecretBuffer?> Read(HttpContext context)
    {
        if (context.Request.ContentType is not "application/octet-stream")
        {
            await ProblemAnswer.Write(context, ApiError.UnsupportedMediaType,
                "Send the value as raw bytes with the content type application/octet-stream.");
            return null;
        }

        var buffer = SecretBuffer.Create(SecretBuffer.LargestSecret + 1);
        var filled = await Fill(context, buffer);
        if (filled > SecretBuffer.LargestSecret)
        {
            buffer.Wipe();
            await ProblemAnswer.Write(context, ApiError.BodyTooLarge, $"The value exceeds the limit of {SecretBuffer.LargestSecret} bytes.");
            return null;
        }

        buffer.Shorten(filled);
        if (Problem(buffer.GetSpan()) is not { } problem) return buffer;
        buffer.Wipe();
        await ProblemAnswer.Invalid(context, "value", problem);
        return null;
    }

    private static string? Problem(ReadOnlySpan<byte> value)
    {
        var characters = Utf8.IsValid(value) ? Encoding.UTF8.GetCharCount(value) : value.Length;
        if (characters < ShortestSecret) return $"must have at least {ShortestSecret} characters, because shorter values cannot be masked in output";
        return value.ContainsAnyExcept(" \t\r\n"u8) ? null : "must not be blank";
    }

    private static async Task<int> Fill(HttpContext context, SecretBuffer buffer)
    {
        var reader = context.Request.BodyReader;
        var filled = 0;
        while (true)
        {
            var read = await reader.ReadAsync(context.RequestAborted);
            foreach (var block in read.Buffer)
            {
                var taken = Math.Min(block.Length, buffer.Length - filled);
                block.Span[..taken].CopyTo(buffer.GetSpan()[filled..]);
                filled += taken;
                CryptographicOperations.ZeroMemory(MemoryMarshal.AsMemory(block).Span);
            }

            reader.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted || filled > SecretBuffer.LargestSecret) return filled;
        }
    }
}
