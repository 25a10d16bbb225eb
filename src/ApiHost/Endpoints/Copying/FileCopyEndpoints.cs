using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Copying;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Copying;

/// <summary>Receives and serves the content for the <c>upload</c> and <c>download</c> fields of a command.</summary>
internal sealed class FileCopyEndpoints(RequestSessionResolver sessions, FileCopyService copies)
{
    private const string BinaryType = "application/octet-stream";

    private static readonly QueryParameterDoc ChunkParameter =
        new("chunk", "The chunk's number (default: 1). Every chunk but the last has 2 MiB", Schema: QueryParameterDoc.IntegerSchema);

    public void Map(IEndpointRouteBuilder routes)
    {
        var uploads = routes.MapGroup("/api/v1/uploads/{id}").RequireAuthorization(AccessPolicies.Operator);
        uploads.MapTypedPut("", SaveUploadAsync, new RouteDoc("Store a chunk of a command's upload for 24 hours. Choose 32 random hex digits as the ID")
        {
            BodyMediaTypes = [BinaryType],
            QueryParameters =
            [
                ChunkParameter,
                new("offset", "To send a chunk in parts, the number of its bytes that are already stored", Schema: QueryParameterDoc.IntegerSchema),
            ],
            ErrorCodes = [ApiError.NoSuchFile, ApiError.FileTooLarge, ApiError.FilesFull, ApiError.CredentialError],
        });
        uploads.MapTypedDelete("", RemoveUploadAsync, new RouteDoc("Discard the stored content of your upload"));

        var download = routes.MapGroup("/api/v1/executions/{id}/download").RequireAuthorization(AccessPolicies.Operator);
        download.MapTypedGet("", DescribeDownloadAsync, CreateDownloadDoc("Get the size and hash of the file that your run downloaded"));
        download.MapGet("/content", WriteDownloadAsync, CreateDownloadDoc("Get a chunk of the file that your run downloaded") with
        {
            ResponseMediaType = BinaryType,
            QueryParameters = [ChunkParameter],
        });
        download.MapTypedDelete("", RemoveDownloadAsync, CreateDownloadDoc("Discard the stored content of your download"));
    }

    private static RouteDoc CreateDownloadDoc(string summary) =>
        new(summary) { ErrorCodes = [ApiError.NoSuchFile, ApiError.DigestMismatch, ApiError.CredentialError, ApiError.SessionArchived] };

    private static string GetUploadId(HttpContext context) => context.Request.RouteValues["id"] as string ?? "";

    private static int ReadChunkNumber(QueryParameterReader query) => (int)(query.GetInteger("chunk", null, 1, FileCopy.MaxChunks) ?? 1);

    private async Task<ApiResult<CopyReceipt>> SaveUploadAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var number = ReadChunkNumber(query);
        var offset = (int)(query.GetInteger("offset", null, 0, FileCopy.ChunkBytes) ?? 0);
        var id = GetUploadId(context);
        if (!UploadedFile.IsValidId(id))
            query.Fail("id", $"must be {UploadedFile.IdLength} lowercase hex digits");
        if (!await query.ValidateOrWriteProblemAsync()
            || await FileUploadReader.ReadOrWriteProblemAsync(context, FileCopy.ChunkBytes - offset, ApiError.FileTooLarge) is not { } content)
            return ApiResult<CopyReceipt>.ProblemWritten;
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var refusal = await copies.SaveUploadAsync(actor, id, number, offset, content, context.RequestAborted);
        ChunkBufferPool.Return(content);
        return refusal is null ? new CopyReceipt(Stored: true) : refusal;
    }

    private async Task<ApiResult<CopyReceipt>> RemoveUploadAsync(HttpContext context)
    {
        var id = GetUploadId(context);
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var isRemoved = UploadedFile.IsValidId(id) && await copies.TryRemoveUploadAsync(actor, id, context.RequestAborted);
        return isRemoved ? new CopyReceipt(Stored: false) : Refusal.Create(ApiError.NotFound, "You have no such upload.");
    }

    private async Task<ApiResult<DownloadedFile>> DescribeDownloadAsync(HttpContext context)
    {
        if (await sessions.GetViewOrWriteNotFoundAsync(context) is not { } run)
            return ApiResult<DownloadedFile>.ProblemWritten;
        var summary = await copies.ReadDownloadAsync(NamedResourceHelper.GetAuthor(context), run, FileCopy.SummaryChunk, context.RequestAborted);
        if (summary.Refusal is { } refusal)
            return refusal;
        if (Encoding.ASCII.GetString(summary.Item!).Split(' ') is not [var hash, var digits]
            || !int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var size))
            return Refusal.Create(ApiError.DigestMismatch, "The worker reported no valid size and hash.");
        return new DownloadedFile(FileCopyService.FindDownload(run)!.Copy!.Path, size, hash);
    }

    private async Task WriteDownloadAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var number = ReadChunkNumber(query);
        if (!await query.ValidateOrWriteProblemAsync() || await sessions.GetViewOrWriteNotFoundAsync(context) is not { } run)
            return;
        var chunk = await copies.ReadDownloadAsync(NamedResourceHelper.GetAuthor(context), run, number, context.RequestAborted);
        if (chunk.Refusal is { } refusal)
        {
            await ProblemResponseWriter.WriteAsync(context, refusal);
            return;
        }

        context.Response.Headers.CacheControl = "no-store";
        context.Response.Headers.XContentTypeOptions = "nosniff";
        await ChunkResponseWriter.WriteAsync(context, chunk.Item!);
    }

    private async Task<ApiResult<CopyReceipt>> RemoveDownloadAsync(HttpContext context)
    {
        if (await sessions.GetViewOrWriteNotFoundAsync(context) is not { } run)
            return ApiResult<CopyReceipt>.ProblemWritten;
        var refusal = await copies.RemoveDownloadAsync(AuthenticatedCaller.FromContext(context).Actor, run, context.RequestAborted);
        return refusal is null ? new CopyReceipt(Stored: false) : refusal;
    }
}

/// <summary>Confirms that content was stored or discarded.</summary>
/// <param name="Stored">Whether the server now has the content.</param>
internal sealed record CopyReceipt(bool Stored);

/// <summary>A file that a run downloaded from a host.</summary>
/// <param name="Path">The path on the host.</param>
/// <param name="Size">The size in bytes.</param>
/// <param name="Sha256">The SHA-256 hash of the content, in lowercase hex.</param>
internal sealed record DownloadedFile(string Path, long Size, string Sha256);
