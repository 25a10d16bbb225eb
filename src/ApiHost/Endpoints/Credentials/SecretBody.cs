using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Unicode;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Credentials;

/// <summary>
/// Reads a body that is a secret: straight into locked memory. The server's own input blocks, which hold a copy for a moment, are zeroed before they
/// are given back.
/// </summary>
internal static class SecretBody
{
    /// <summary>Fewest characters of a value: masking anything shorter would hide half of every output.</summary>
    public const int ShortestSecret = 4;

    /// <summary>The secret, which the caller wipes; null when a problem was answered.</summary>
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
