using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Net.Mime;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>
/// Endpoints on the worker port for session files. A worker can download and upload files only for the sessions that are assigned to it.
/// </summary>
internal sealed class WorkerFileEndpoints(WorkerGrainClientFactory clients, SessionFileTransferService files)
{
    public void Map(IEndpointRouteBuilder agent)
    {
        var group = agent.MapGroup("/{worker_id}/sessions/{id}").ProducesErrors(ApiError.NotFound);
        group.MapGet("/files/{sha256}", DownloadInputAsync)
            .WithSummary("Download an input file for a run assigned to this worker")
            .ProducesContent(MediaTypeNames.Application.Octet);
        group.MapGet("/kept-files", GetArtifactSpaceAsync)
            .WithSummary("Get the size limit for the next artifact that the worker uploads for a run")
            .WithResponseExample("""{"bytes":1073741824,"limit":"CAVRA_KEPT_FILES__FILE"}""");
        group.MapPut("/kept-files/{sha256}", UploadChunkAsync)
            .WithSummary("Upload up to 1 MiB of an artifact. Send an empty chunk to start the upload. After all bytes are stored, send another empty chunk to complete it")
            .AcceptsContent(MediaTypeNames.Application.Octet)
            .WithResponseExample("""{"stored":1048576,"whole":false}""")
            .ProducesErrors(ApiError.FileTooLarge, ApiError.FilesFull, ApiError.DigestMismatch);
    }

    private async Task<IResult> DownloadInputAsync(string sha256, WorkerConnectionIdentity identity, HttpContext context)
    {
        if (RequestSessionResolver.ParseId(context) is not { } session) return RunPermissions.NotFound.ToResult();
        if (await files.LoadInputFileAsync(clients.CreateForWorker(identity), session, sha256, context.RequestAborted) is { } content)
            return TypedResults.Bytes(content);
        return Refusal.Create(ApiError.NotFound, "The run is not assigned to this worker, or the file was not found.").ToResult();
    }

    private async Task<ApiResult<ArtifactSpace>> GetArtifactSpaceAsync(WorkerConnectionIdentity identity, HttpContext context)
    {
        if (RequestSessionResolver.ParseId(context) is not { } session) return RunPermissions.NotFound;
        var (bytes, limit, refusal) = await files.GetAvailableArtifactSpaceAsync(clients.CreateForWorker(identity), session, context.RequestAborted);
        return refusal is null ? new ArtifactSpace(bytes, limit) : refusal;
    }

    private async Task<ApiResult<ArtifactProgress>> UploadChunkAsync(
        string sha256, Query<ArtifactChunkQuery> query, RequestErrors errors, WorkerConnectionIdentity identity, HttpContext context)
    {
        if (!InputFile.IsValidDigest(sha256)) errors.Fail("sha256", "must be a SHA-256 digest in lowercase hex");
        if (errors.HasErrors) return errors.ToRefusal();
        if (RequestSessionResolver.ParseId(context) is not { } session) return RunPermissions.NotFound;
        if (await FileUploadReader.ReadOrWriteProblemAsync(context, KeptFile.ChunkBytes, ApiError.FileTooLarge) is not { } content)
            return ApiResult<ArtifactProgress>.ProblemWritten;
        var (progress, refusal) = await files.StoreArtifactChunkAsync(
            clients.CreateForWorker(identity), session, new(sha256, query.Value.Size, query.Value.Offset, content), context.RequestAborted);
        return refusal is null ? new ArtifactProgress(progress!.StoredBytes, progress.IsComplete) : refusal;
    }
}

internal sealed record ArtifactChunkQuery : IApiRequest
{
    [Required, Range(0, long.MaxValue), Description("The total file size in bytes")]
    public long Size { get; init; }

    [Range(0, long.MaxValue), Description("The byte offset of this chunk. Use the 'stored' value from the previous response")]
    public long Offset { get; init; }
}

/// <summary>The size limit for the next artifact.</summary>
/// <param name="Limit">The setting that imposes the limit.</param>
internal sealed record ArtifactSpace(long Bytes, string Limit);

/// <summary>How many bytes of an artifact are stored, and whether it is complete.</summary>
internal sealed record ArtifactProgress(long Stored, bool Whole);
