using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Databases.Imports;

/// <summary>Presents the chunks of an upload as a stream.</summary>
internal sealed class ImportStream(IAsyncEnumerator<byte[]> chunks) : AsyncReadOnlyStream
{
    private ReadOnlyMemory<byte> _unread;

    /// <exception cref="ImportException">The file is unavailable, or is not the approved one.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            if (_unread.IsEmpty && await chunks.MoveNextAsync())
                _unread = chunks.Current;
        }
        catch (OrchestratorClientException error)
        {
            throw new ImportException($"cannot load the file: {error.Message}");
        }

        var length = Math.Min(buffer.Length, _unread.Length);
        _unread[..length].CopyTo(buffer);
        _unread = _unread[length..];
        return length;
    }
}
