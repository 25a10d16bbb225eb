using System.Security.Cryptography;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Undo;

namespace Cavra.Actors.WorkerAgent.Hosts.Copying;

/// <summary>Sends a download to the server, and fills one chunk while the previous ones travel.</summary>
internal sealed class DownloadWriter(SavedObjectClient server, TransferReporter reporter) : IDisposable
{
    private const int MaxChunksInFlight = 3;

    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly Queue<Task> _saving = [];
    private byte[] _buffer = ChunkBufferPool.Rent(FileCopy.ChunkBytes);
    private int _length;
    private int _chunkCount;

    public void Dispose() => _hash.Dispose();

    internal async Task CopyFromAsync(Stream source, CancellationToken cancellationToken)
    {
        while (await source.ReadAsync(_buffer.AsMemory(_length), cancellationToken) is > 0 and var length)
        {
            _length += length;
            if (_length == _buffer.Length)
                await SendChunkAsync(cancellationToken);
        }
    }

    internal async ValueTask WriteAsync(ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        while (!content.IsEmpty)
        {
            var length = Math.Min(content.Length, _buffer.Length - _length);
            content[..length].CopyTo(_buffer.AsMemory(_length));
            content = content[length..];
            _length += length;
            if (_length == _buffer.Length)
                await SendChunkAsync(cancellationToken);
        }
    }

    internal async Task FlushAsync(CancellationToken cancellationToken)
    {
        if (_length > 0)
            await SendChunkAsync(cancellationToken);
        await Task.WhenAll(_saving);
    }

    /// <summary>Returns the SHA-256 hash. Call it only if the step succeeds, because the server deletes a download that is not completed.</summary>
    internal async Task<string> CompleteAsync(CancellationToken cancellationToken)
    {
        await FlushAsync(cancellationToken);
        var sha256 = Convert.ToHexStringLower(_hash.GetHashAndReset());
        var summary = FormattableString.Invariant($"{sha256} {reporter.Bytes}");
        await server.SaveChunkAsync(FileCopy.SummaryChunk, Encoding.ASCII.GetBytes(summary), cancellationToken);
        return sha256;
    }

    private async Task SendChunkAsync(CancellationToken cancellationToken)
    {
        if (_saving.Count == MaxChunksInFlight)
            await _saving.Dequeue();
        if (++_chunkCount > FileCopy.MaxChunks)
            throw new OrchestratorClientException(ApiError.FileTooLarge, "it has grown beyond 1 GiB");

        var chunk = _length == _buffer.Length ? _buffer : _buffer[.._length];
        if (chunk == _buffer)
            _buffer = ChunkBufferPool.Rent(FileCopy.ChunkBytes);
        _length = 0;
        _hash.AppendData(chunk);
        _saving.Enqueue(SaveAsync(_chunkCount, chunk, cancellationToken));
        await reporter.AddAsync(chunk.Length);
    }

    private async Task SaveAsync(int number, byte[] chunk, CancellationToken cancellationToken)
    {
        await server.SaveChunkAsync(number, chunk, cancellationToken);
        ChunkBufferPool.Return(chunk);
    }
}
