using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>Sends one chunk of a copied file, and returns its array to the pool.</summary>
internal static class ChunkResponseWriter
{
    // Unless it is asked for larger buffers, Kestrel encrypts and sends 4 KiB at a time.
    private const int SegmentBytes = 256 * 1024;

    public static async Task WriteAsync(HttpContext context, byte[] chunk)
    {
        var response = context.Response;
        response.ContentType = "application/octet-stream";
        response.ContentLength = chunk.Length;
        await response.StartAsync(context.RequestAborted);
        for (var offset = 0; offset < chunk.Length; offset += SegmentBytes)
        {
            var length = Math.Min(SegmentBytes, chunk.Length - offset);
            chunk.AsSpan(offset, length).CopyTo(response.BodyWriter.GetSpan(length));
            response.BodyWriter.Advance(length);
            await response.BodyWriter.FlushAsync(context.RequestAborted);
        }

        ChunkBufferPool.Return(chunk);
    }
}
