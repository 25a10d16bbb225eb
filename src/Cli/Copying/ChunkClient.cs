using System.Security.Cryptography;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Copying;

/// <summary>Transfers a file to or from the server in chunks. It hashes one while others travel, and retries each on its own.</summary>
internal sealed class ChunkClient(ApiCommandContext call)
{
    private const int MaxInFlight = 3;
    private const int MaxRetries = 4;

    // The default limit of nginx for a request.
    private const int PartBytes = 1024 * 1024;

    private volatile bool _mustSplitChunks;

    internal static string GetUploadPath(string id) => $"/api/v1/uploads/{id}";

    /// <summary>Sends the first bytes of a file, and returns their SHA-256 hash.</summary>
    internal async Task<string> SendAsync(string id, Stream source, long size, CopyProgressPrinter progress)
    {
        var (sent, sha256) = await SendAtMostAsync(id, ReadOnlyMemory<byte>.Empty, source, size, progress);
        return sent == size ? sha256 : throw new EndOfStreamException();
    }

    /// <summary>Sends bytes that were read earlier, and then a stream up to its end or the limit.</summary>
    internal async Task<(long Size, string Sha256)> SendAtMostAsync(
        string id, ReadOnlyMemory<byte> start, Stream source, long maxSize, CopyProgressPrinter? progress)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var pending = new Queue<(Task Sending, Memory<byte> Chunk)>();
        var size = 0L;
        var hasMore = maxSize > 0;
        for (var number = 1; hasMore; number++)
        {
            var capacity = (int)Math.Min(maxSize - size, FileCopy.ChunkBytes);
            var chunk = pending.Count == MaxInFlight ? (await CompleteOldestAsync())[..capacity] : new byte[capacity];
            var length = Math.Min(start.Length, capacity);
            start[..length].CopyTo(chunk);
            start = start[length..];

            // A read of standard input ignores cancellation.
            length += await source.ReadAtLeastAsync(chunk[length..], capacity - length, throwOnEndOfStream: false, call.CancellationToken)
                .AsTask().WaitAsync(call.CancellationToken);
            if (length > 0)
                pending.Enqueue((SendChunkAsync(id, number, chunk[..length]), chunk[..length]));
            hash.AppendData(chunk.Span[..length]);
            size += length;
            hasMore = length == capacity && size < maxSize;
        }

        while (pending.Count > 0)
            await CompleteOldestAsync();
        return (size, Convert.ToHexStringLower(hash.GetHashAndReset()));

        async Task<Memory<byte>> CompleteOldestAsync()
        {
            var (sending, sent) = pending.Dequeue();
            await sending;
            progress?.Add(sent.Length);
            return sent;
        }
    }

    /// <summary>Writes a download to the stream, and returns its SHA-256 hash.</summary>
    internal async Task<string> ReceiveAsync(string path, Stream destination, long size, CopyProgressPrinter progress)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var count = FileCopy.CountChunks(size);
        var pending = new Queue<Task<byte[]>>(Enumerable.Range(1, Math.Min(count, MaxInFlight)).Select(number => LoadChunkAsync(path, number)));
        for (var next = MaxInFlight + 1; pending.Count > 0; next++)
        {
            var chunk = await pending.Dequeue();
            if (next <= count)
                pending.Enqueue(LoadChunkAsync(path, next));
            hash.AppendData(chunk);
            await destination.WriteAsync(chunk, call.CancellationToken);
            progress.Add(chunk.Length);
            ChunkBufferPool.Return(chunk);
        }

        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    /// <summary>Frees the server's storage early, also after Ctrl-C.</summary>
    internal async Task DiscardAsync(string path)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(3));
        try
        {
            await call.Api.SendForBytesAsync(new(HttpMethod.Delete, path), timeout.Token);
        }
        catch (Exception error) when (error is CliFailureException or OperationCanceledException)
        {
            // The content expires anyway.
        }
    }

    private static bool IsTransient(CliFailureException error) => error is ApiUnreachableException or UnknownOutcomeException
        || ApiError.IsAnyOf(error.Code, ApiError.RateLimited, ApiError.Unavailable);

    private Task<byte[]> LoadChunkAsync(string path, int number) =>
        RetryAsync(() => ReadIntoPooledBufferAsync(FormattableString.Invariant($"{path}/content?chunk={number}")));

    private async Task<byte[]> ReadIntoPooledBufferAsync(string path)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(call.CancellationToken);
        timeout.CancelAfter(ApiTransport.RequestTimeout);
        try
        {
            using var response = await call.Api.OpenAsync(path, cancellationToken: timeout.Token);
            await using var body = await response.Content.ReadAsStreamAsync(timeout.Token);
            // A proxy can remove the response's length.
            var buffer = ChunkBufferPool.Rent(FileCopy.ChunkBytes);
            var length = await body.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, timeout.Token);
            return length == buffer.Length ? buffer : buffer[..length];
        }
        catch (Exception error) when (error is HttpRequestException or IOException)
        {
            throw new UnknownOutcomeException($"lost the connection to the server at {call.Api.Server}: {error.Message}");
        }
        catch (OperationCanceledException) when (!call.CancellationToken.IsCancellationRequested)
        {
            throw new UnknownOutcomeException($"{call.Api.Server} did not respond within {ApiTransport.RequestTimeout.TotalSeconds:0} s.");
        }
    }

    private async Task SendChunkAsync(string id, int number, ReadOnlyMemory<byte> chunk)
    {
        var path = FormattableString.Invariant($"{GetUploadPath(id)}?chunk={number}");
        if (_mustSplitChunks && chunk.Length > PartBytes)
        {
            await PutAsync(path, chunk[..PartBytes]);
            await PutAsync(FormattableString.Invariant($"{path}&offset={PartBytes}"), chunk[PartBytes..]);
            return;
        }

        try
        {
            await PutAsync(path, chunk);
        }
        catch (CliFailureException error) when (error.Code == ApiErrorTranslator.ProxyLimitCode && chunk.Length > PartBytes)
        {
            _mustSplitChunks = true;
            await SendChunkAsync(id, number, chunk);
        }
    }

    private Task<byte[]> PutAsync(string path, ReadOnlyMemory<byte> chunk) => RetryAsync(() =>
    {
        var body = new ReadOnlyMemoryContent(chunk) { Headers = { ContentType = new("application/octet-stream") } };
        return call.Api.SendForBytesAsync(new(HttpMethod.Put, path) { Body = body }, call.CancellationToken);
    });

    private async Task<byte[]> RetryAsync(Func<Task<byte[]>> send)
    {
        for (var retries = 0; ; retries++)
        {
            try
            {
                return await send();
            }
            catch (CliFailureException error) when (retries < MaxRetries && IsTransient(error))
            {
                await call.Context.Delay(TimeSpan.FromSeconds(1 << retries), call.CancellationToken);
            }
        }
    }
}
