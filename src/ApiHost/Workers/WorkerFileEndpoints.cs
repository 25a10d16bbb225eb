using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>
/// Endpoints on the worker port for session files. A worker can download and upload files only for the sessions that are assigned to it.
/// </summary>
internal sealed class WorkerFileEndpoints(WorkerGrainClientFactory clients, SessionFileTransferService files)
{
    /// <summary>Handles <c>GET /api/v1/agent/{worker_id}/sessions/{id}/files/{sha256}</c>.</summary>
    public async Task DownloadInputFileAsync(HttpContext context)
    {
        if (await ResolveTargetOrWriteProblemAsync(context) is not var (client, session))
            return;
        if (await files.LoadInputFileAsync(client, session, GetRouteDigest(context), context.RequestAborted) is { } content)
            await ApiResponseWriter.WriteBytesAsync(context, StatusCodes.Status200OK, "application/octet-stream", content);
        else
            await ProblemResponseWriter.WriteAsync(context, ApiError.NotFound, "The run is not assigned to this worker, or the file was not found.");
    }

    /// <summary>Handles <c>GET /api/v1/agent/{worker_id}/sessions/{id}/kept-files</c>.</summary>
    public async Task GetArtifactSizeLimitAsync(HttpContext context)
    {
        if (await ResolveTargetOrWriteProblemAsync(context) is not var (client, session))
            return;
        var (bytes, limit, refusal) = await files.GetAvailableArtifactSpaceAsync(client, session, context.RequestAborted);
        if (refusal is not null)
            await ProblemResponseWriter.WriteAsync(context, refusal);
        else
            await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, json =>
            {
                json.WriteStartObject();
                json.WriteNumber("bytes", bytes);
                json.WriteString("limit", limit);
                json.WriteEndObject();
            });
    }

    /// <summary>Handles <c>PUT /api/v1/agent/{worker_id}/sessions/{id}/kept-files/{sha256}</c>.</summary>
    public async Task UploadArtifactChunkAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var size = query.GetInteger("size", null, 0, long.MaxValue);
        var offset = query.GetInteger("offset", 0, 0, long.MaxValue)!.Value;
        if (size is null) query.Fail<string>("size", "is required and must be the total file size in bytes");
        if (!InputFile.IsValidDigest(GetRouteDigest(context))) query.Fail<string>("sha256", "must be a SHA-256 digest in lowercase hex");
        if (!await query.ValidateOrWriteProblemAsync() || await ResolveTargetOrWriteProblemAsync(context) is not var (client, session))
            return;
        var content = await FileUploadReader.ReadOrWriteProblemAsync(context, KeptFile.ChunkBytes, ApiError.FileTooLarge);
        if (content is null) return;
        var (progress, refusal) = await files.StoreArtifactChunkAsync(
            client, session, new(GetRouteDigest(context), size!.Value, offset, content), context.RequestAborted);
        if (refusal is not null)
            await ProblemResponseWriter.WriteAsync(context, refusal);
        else
            await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, json =>
            {
                json.WriteStartObject();
                json.WriteNumber("stored", progress!.StoredBytes);
                json.WriteBoolean("whole", progress.IsComplete);
                json.WriteEndObject();
            });
    }

    private static string GetRouteDigest(HttpContext context) => context.Request.RouteValues["sha256"] as string ?? "";

    /// <summary>Returns the calling worker's client and the session ID from the path. Returns null after writing an error response.</summary>
    private async Task<(WorkerGrainClient Client, SessionId Session)?> ResolveTargetOrWriteProblemAsync(HttpContext context)
    {
        var identity = WorkerConnectionIdentity.FromHttpContext(context);
        if (!await identity.ValidateIdOrWriteProblemAsync(context, context.Request.RouteValues["worker_id"] as string)) return null;
        return await RequestSessionResolver.ParseIdOrWriteNotFoundAsync(context) is { } session ? (clients.CreateForWorker(identity), session) : null;
    }
}
