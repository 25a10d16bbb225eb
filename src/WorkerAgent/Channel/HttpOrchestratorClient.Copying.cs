using Cavra.Actors.Kubernetes;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>Transfers the chunks of uploads and downloads as raw bytes, with time for a slow connection.</summary>
internal sealed partial class HttpOrchestratorClient
{
    private async Task<SavedObject?> TransferChunkAsync(SavedObjectRequest request, CancellationToken cancellationToken)
    {
        var path = string.Create(CultureInfo.InvariantCulture,
            $"/api/v1/agent/{Uri.EscapeDataString(_name)}/sessions/{request.Session}/copy-chunks?step={request.StepNumber}&position={request.Position}");
        var isLoad = request.Action == SavedObjectAction.LoadChunk;
        using var message = new HttpRequestMessage(isLoad ? HttpMethod.Get : HttpMethod.Put, new Uri(_addresses[0], path));
        if (!isLoad)
            message.Content = new ByteArrayContent(request.Content) { Headers = { ContentType = new("application/octet-stream") } };
        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeoutCts.CancelAfter(FileTransferTimeout);
        try
        {
            using var response = await SendRequestAsync(() => _socketInvoker.SendAsync(message, timeoutCts.Token));
            await EnsureSuccessStatusAsync(response, timeoutCts.Token);
            return isLoad ? new(request.Position, await ReadChunkAsync(response.Content, timeoutCts.Token)) : null;
        }
        catch (Exception error)
            when (error is HttpRequestException or IOException || (error is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            throw new OrchestratorClientException(ApiError.Unreachable, $"a chunk of the file was not transferred: {error.Message}", error);
        }
    }

    private static async Task<byte[]> ReadChunkAsync(HttpContent body, CancellationToken cancellationToken)
    {
        if (body.Headers.ContentLength is not ({ } length and <= FileCopy.ChunkBytes))
            throw new IOException("the reported size is missing or too large");
        var content = ChunkBufferPool.Rent((int)length);
        await using var stream = await body.ReadAsStreamAsync(cancellationToken);
        await stream.ReadExactlyAsync(content, cancellationToken);
        return content;
    }
}
