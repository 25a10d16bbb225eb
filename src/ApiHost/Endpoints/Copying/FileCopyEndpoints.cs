using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Copying;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Copying;

/// <summary>Receives and serves the content for the <c>upload</c> and <c>download</c> fields of a command.</summary>
internal sealed class FileCopyEndpoints(RequestSessionResolver sessions, FileCopyService copies)
{
    private const string BinaryType = "application/octet-stream";

    public void Map(IEndpointRouteBuilder routes)
    {
        var uploads = routes.MapGroup("/api/v1/uploads/{id}").RequireAuthorization(AccessPolicies.Operator);
        uploads.MapPut("", SaveUploadAsync)
            .WithSummary("Store a chunk of a command's upload for 24 hours. Choose 32 random hex digits as the ID")
            .AcceptsContent(BinaryType)
            .ProducesErrors(ApiError.NoSuchFile, ApiError.FileTooLarge, ApiError.FilesFull, ApiError.CredentialError);
        uploads.MapDelete("", RemoveUploadAsync).WithSummary("Discard the stored content of your upload");

        var download = routes.MapGroup("/api/v1/executions/{id}/download")
            .ProducesErrors(ApiError.NoSuchFile, ApiError.DigestMismatch, ApiError.CredentialError, ApiError.SessionArchived)
            .RequireAuthorization(AccessPolicies.Operator);
        download.MapGet("", DescribeDownloadAsync).WithSummary("Get the size and hash of the file that your run downloaded");
        download.MapGet("/content", GetChunkAsync).WithSummary("Get a chunk of the file that your run downloaded").ProducesContent(BinaryType);
        download.MapDelete("", RemoveDownloadAsync).WithSummary("Discard the stored content of your download");
    }

    private async Task<ApiResult<CopyReceipt>> SaveUploadAsync(
        string id, Query<UploadChunkQuery> query, RequestErrors errors, ApiCaller caller, HttpContext context)
    {
        if (!UploadedFile.IsValidId(id)) errors.Fail("id", $"must be {UploadedFile.IdLength} lowercase hex digits");
        if (errors.HasErrors) return errors.ToRefusal();
        var offset = query.Value.Offset;
        if (await FileUploadReader.ReadOrWriteProblemAsync(context, FileCopy.ChunkBytes - offset, ApiError.FileTooLarge) is not { } content)
            return ApiResult<CopyReceipt>.ProblemWritten;
        var refusal = await copies.SaveUploadAsync(caller.Actor, id, query.Value.Chunk, offset, content, context.RequestAborted);
        ChunkBufferPool.Return(content);
        return refusal is null ? new CopyReceipt(Stored: true) : refusal;
    }

    private async Task<ApiResult<CopyReceipt>> RemoveUploadAsync(string id, ApiCaller caller, CancellationToken cancellationToken)
    {
        var isRemoved = UploadedFile.IsValidId(id) && await copies.TryRemoveUploadAsync(caller.Actor, id, cancellationToken);
        return isRemoved ? new CopyReceipt(Stored: false) : Refusal.Create(ApiError.NotFound, "You have no such upload.");
    }

    private async Task<ApiResult<DownloadedFile>> DescribeDownloadAsync(ApiCaller caller, HttpContext context)
    {
        var found = await sessions.FindViewAsync(context);
        if (found.Body is not { } run) return found.Refusal!;
        var summary = await copies.ReadDownloadAsync(caller.ToAuthor(), run, FileCopy.SummaryChunk, context.RequestAborted);
        if (summary.Refusal is { } refusal) return refusal;
        if (Encoding.ASCII.GetString(summary.Item!).Split(' ') is not [var hash, var digits]
            || !int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var size))
            return Refusal.Create(ApiError.DigestMismatch, "The worker reported no valid size and hash.");
        return new DownloadedFile(FileCopyService.FindDownload(run)!.Copy!.Path, size, hash);
    }

    private async Task<IResult> GetChunkAsync(Query<ChunkQuery> query, ApiCaller caller, HttpContext context)
    {
        var found = await sessions.FindViewAsync(context);
        if (found.Body is not { } run) return found;
        var chunk = await copies.ReadDownloadAsync(caller.ToAuthor(), run, query.Value.Chunk, context.RequestAborted);
        if (chunk.Refusal is { } refusal) return refusal.ToResult();
        context.Response.Headers.CacheControl = "no-store";
        context.Response.Headers.XContentTypeOptions = "nosniff";
        await ChunkResponseWriter.WriteAsync(context, chunk.Item!);
        return TypedResults.Empty;
    }

    private async Task<ApiResult<CopyReceipt>> RemoveDownloadAsync(ApiCaller caller, HttpContext context)
    {
        var found = await sessions.FindViewAsync(context);
        if (found.Body is not { } run) return found.Refusal!;
        var refusal = await copies.RemoveDownloadAsync(caller.Actor, run, context.RequestAborted);
        return refusal is null ? new CopyReceipt(Stored: false) : refusal;
    }
}

internal record ChunkQuery : IApiRequest
{
    [Range(1, FileCopy.MaxChunks), Description("The chunk's number (default: 1). Every chunk but the last has 2 MiB")]
    public int Chunk { get; init; } = 1;
}

internal sealed record UploadChunkQuery : ChunkQuery
{
    [Range(0, FileCopy.ChunkBytes), Description("To send a chunk in parts, the number of its bytes that are already stored")]
    public int Offset { get; init; }
}

/// <summary>Confirms that content was stored or discarded.</summary>
/// <param name="Stored">Whether the server now has the content.</param>
internal sealed record CopyReceipt(bool Stored);

/// <summary>A file that a run downloaded from a host.</summary>
/// <param name="Path">The path on the host.</param>
/// <param name="Size">The size in bytes.</param>
/// <param name="Sha256">The SHA-256 hash of the content, in lowercase hex.</param>
internal sealed record DownloadedFile(string Path, long Size, string Sha256);
