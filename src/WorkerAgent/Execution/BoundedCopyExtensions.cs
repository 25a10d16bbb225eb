namespace Cavra.Actors.WorkerAgent.Execution;

internal static class BoundedCopyExtensions
{
    /// <summary>Reads a stream to its end and copies its first bytes. Returns whether they were all of it.</summary>
    internal static async Task<bool> CopyWithLimitAsync(this Stream source, Stream destination, long maxBytes)
    {
        var buffer = new byte[StepOutputPump.ChunkBytes];
        long totalBytes = 0;
        while (await source.ReadAsync(buffer) is var read and > 0)
        {
            if (totalBytes < maxBytes)
                await destination.WriteAsync(buffer.AsMemory(0, (int)Math.Min(read, maxBytes - totalBytes)));
            totalBytes += read;
        }

        return totalBytes <= maxBytes;
    }
}
