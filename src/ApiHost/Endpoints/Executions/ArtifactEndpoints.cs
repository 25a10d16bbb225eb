using System.ComponentModel;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Retention;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Microsoft.Net.Http.Headers;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>
/// Endpoints for a session's artifacts. Content is always served as a download, so a browser never renders a step's file as a page of this
/// server's origin.
/// </summary>
internal sealed class ArtifactEndpoints(
    RequestSessionResolver sessionResolver, IArtifactStore artifactStore, IRetentionStore retention, IAuditLog audit, TimeProvider time)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/executions/{id}/files").RequireAuthorization(AccessPolicies.Read);
        group.MapGet("", ListAsync).WithSummary("List a run's artifacts");
        group.MapGet("/{sha256}", DownloadAsync)
            .WithSummary("Download an artifact. Use the Range header to resume an interrupted download")
            .ProducesContent("application/octet-stream")
            .ProducesErrors(ApiError.NoSuchFile, ApiError.OutputPrivate, ApiError.SessionArchived, ApiError.RangeNotSatisfiable);
    }

    private async Task<ApiResult<Page<KeptFileAnswer>>> ListAsync(Query<PageQuery> query, HttpContext context)
    {
        var found = await sessionResolver.FindViewAsync(context);
        if (found.Body is not { } view) return found.Refusal!;
        return PaginationHelper.ToPage(EnumerateArtifacts(view), file => $"{file.StepNumber:D5}\n{file.Host}\n{file.Name}", query.Value);
    }

    private async Task<IResult> DownloadAsync(string sha256, Query<ArtifactQuery> query, HttpContext context)
    {
        var found = await sessionResolver.FindViewAsync(context);
        if (found.Body is not { } view) return found;
        var file = EnumerateArtifacts(view).FirstOrDefault(kept => kept.Sha256 == sha256 && query.Value.Matches(kept));
        if (file is null) return Refusal.Create(ApiError.NoSuchFile, "The artifact was not found in this run.").ToResult();
        if (await FindRefusalAsync(context, view, file) is { } refusal) return refusal.ToResult();

        var id = new ArtifactId(view.TenantId, view.SessionId, file.Sha256);
        if (await artifactStore.GetSizeAsync(id, context.RequestAborted) is { } size)
        {
            await WriteArtifactContentAsync(context, id, file, size);
            return TypedResults.Empty;
        }

        var archive = await retention.FindArchiveAsync(view.TenantId, view.SessionId, context.RequestAborted);
        if (archive is { Stage: > RetentionStage.Archived }) return archive.ToRefusal("The artifacts").ToResult();
        return Refusal.Create(ApiError.NoSuchFile, "The content of this artifact is not available on the server.").ToResult();
    }

    private async Task<Refusal?> FindRefusalAsync(HttpContext context, SessionView view, KeptFileAnswer file)
    {
        if (IsRecoveryFile(view, file.Sha256))
        {
            return AuthenticatedCaller.FromContext(context).Actor.HasRole(Roles.Admin)
                ? null
                : Refusal.Create(ApiError.Forbidden, "Only an admin can download a recovery file, because it can contain secrets.");
        }

        var isPrivate = view.Steps.Any(step => step.StepNumber == file.StepNumber && step.HasPrivateFiles);
        return isPrivate && !await sessionResolver.CanReadPrivateOutputAsync(context, view.SessionId) ? PrivateOutput.FileRefusal : null;
    }

    private async Task WriteArtifactContentAsync(HttpContext context, ArtifactId id, KeptFileAnswer file, long size)
    {
        if (GetRequestedRange(context, id, size) is not var (from, to))
        {
            context.Response.Headers.ContentRange = $"bytes */{size}";
            await ProblemResponseWriter.WriteAsync(context, ApiError.RangeNotSatisfiable, $"The requested range is outside the file. The file size is {size} bytes.");
            return;
        }

        // Audit before sending the first byte. Include partial downloads, because a range can cover almost the whole file.
        await AuditDownloadAsync(context, id, file);
        var headers = context.Response.Headers;
        var isPartial = to - from < size;
        context.Response.StatusCode = isPartial ? StatusCodes.Status206PartialContent : StatusCodes.Status200OK;
        if (isPartial) headers.ContentRange = $"bytes {from}-{to - 1}/{size}";
        context.Response.ContentType = "application/octet-stream";
        context.Response.ContentLength = to - from;
        headers.ETag = $"\"{id.Sha256}\"";
        headers.AcceptRanges = "bytes";
        headers.XContentTypeOptions = "nosniff";
        headers.ContentSecurityPolicy = "sandbox";
        var disposition = new ContentDispositionHeaderValue("attachment");
        disposition.SetHttpFileName((file.Host is null ? "" : file.Host + "-") + file.Name[(file.Name.LastIndexOf('/') + 1)..]);
        headers.ContentDisposition = disposition.ToString();
        try
        {
            while (from < to)
            {
                var chunk = await artifactStore.ReadChunkAsync(id, from, context.RequestAborted);
                // The artifact was deleted during the download. Fail so that the client does not mistake a partial file for a complete one.
                if (chunk.IsEmpty) throw new StoreUnavailableException("The file no longer exists.");
                if (chunk.Length > to - from) chunk = chunk[..(int)(to - from)];
                await context.Response.Body.WriteAsync(chunk, context.RequestAborted);
                from += chunk.Length;
            }
        }
        catch (StoreUnavailableException)
        {
            if (!context.Response.HasStarted) throw;
            context.Abort();
        }
    }

    /// <summary>
    /// Returns the requested byte range, with an exclusive end. Returns the whole file if there is no <c>Range</c> header or
    /// <c>If-Range</c> does not match, and null if the range is unsatisfiable.
    /// </summary>
    private static (long From, long To)? GetRequestedRange(HttpContext context, ArtifactId id, long size)
    {
        var headers = context.Request.GetTypedHeaders();
        var isETagMismatch = headers.IfRange is { } condition && condition.EntityTag?.Tag != $"\"{id.Sha256}\"";
        // HTTP allows a server to respond to a multi-range request with the whole file.
        if (isETagMismatch || headers.Range is not { Unit.Value: "bytes", Ranges: { Count: 1 } ranges })
            return (0, size);
        var range = ranges.First();
        if (range.From is not { } from)
            return range.To is > 0 and { } suffixLength ? (Math.Max(0, size - suffixLength), size) : null;
        return from < size ? (from, Math.Min(size - 1, range.To ?? long.MaxValue) + 1) : null;
    }

    private Task AuditDownloadAsync(HttpContext context, ArtifactId id, KeptFileAnswer file)
    {
        var detail = string.Create(CultureInfo.InvariantCulture, $"{file.Name} of step {file.StepNumber}, SHA-256 {id.Sha256}");
        var entry = ApiCaller.From(context).ToAuthor().CreateAuditEntry(time.GetUtcNow(), "file.read", $"session:{id.Session}", detail);
        return audit.WriteEntryAsync(entry, context.RequestAborted);
    }

    private static bool IsRecoveryFile(SessionView view, string sha256) => view.Steps
        .Where(step => !step.KeptFiles.IsDefault && !step.Fields.IsDefault && step.Fields.Any(field => field.Name == StepGrace.Field))
        .SelectMany(step => step.KeptFiles)
        .Any(file => file.Sha256 == sha256 && file.Name.StartsWith(KeptFile.RecoveryDirectory, StringComparison.Ordinal));

    private static IEnumerable<KeptFileAnswer> EnumerateArtifacts(SessionView view)
    {
        foreach (var step in view.Steps)
        {
            foreach (var file in step.KeptFiles.IsDefault ? [] : step.KeptFiles)
                yield return new(step.StepNumber, null, file.Name, file.Size, file.Sha256);
            foreach (var host in step.AllHosts)
            {
                foreach (var file in host.KeptFiles.IsDefault ? [] : host.KeptFiles)
                    yield return new(step.StepNumber, host.Host, file.Name, file.Size, file.Sha256);
            }
        }
    }
}

/// <summary>An artifact that a step saved.</summary>
internal sealed record KeptFileAnswer(int StepNumber, string? Host, string Name, long Size, string Sha256);

internal sealed record ArtifactQuery : IApiRequest
{
    [Description("The artifact name. Use it to choose between artifacts that have the same content")]
    public string? Name { get; init; }

    [Description("The host that the artifact came from. Use it to choose between artifacts that have the same content")]
    public string? Host { get; init; }

    public bool Matches(KeptFileAnswer file) => (Name is null || Name == file.Name) && (Host is null || Host == file.Host);
}
