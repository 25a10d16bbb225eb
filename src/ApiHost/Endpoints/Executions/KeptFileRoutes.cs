using Cavra.Actors.ApiHost.Endpoints.Retention;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Microsoft.Net.Http.Headers;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>
/// Endpoints for a session's artifacts, available to anyone who may read its output. Content is always served as a download, so a browser
/// never renders a step's file as a page of this server's origin.
/// </summary>
internal sealed class KeptFileRoutes(OwnSession own, IKeptFileStore kept, IRetentionStore retention, IAuditLog audit, TimeProvider time)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/executions/{id}/files").RequireAuthorization(AccessPolicies.Read);
        group.Get("", List, new RouteDoc("List a run's artifacts") { Answer = typeof(Page<KeptFileAnswer>), Query = [.. Field.Page] });
        group.Get(
            "/{sha256}",
            Get,
            new RouteDoc("Download an artifact. Use the Range header to resume an interrupted download")
            {
                AnswerType = "application/octet-stream",
                Query = [new("name", "The artifact name, if several artifacts have the same content"), new("host",
                    "The artifact's host, if several artifacts have the same content")],
                Codes = [ApiError.NoSuchFile, ApiError.SessionArchived, ApiError.RangeNotSatisfiable],
            }
        );
    }

    private async Task List(HttpContext context)
    {
        if (await own.View(context) is { } view) await Paging.Answer(context, FilesOf(view), f => $"{f.StepNumber:D5}\n{f.Host}\n{f.Name}");
    }

    private async Task Get(HttpContext context)
    {
        var query = new Query(context);
        var (name, host) = (query.Text("name"), query.Text("host"));
        if (!await query.IsGood() || await own.View(context) is not { } view) return;
        var digest = context.Request.RouteValues["sha256"] as string;
        var file = FilesOf(view).FirstOrDefault(f => f.Sha256 == digest && (name ?? f.Name) == f.Name && (host ?? f.Host) == f.Host);
        if (file is null)
        {
            await ProblemAnswer.Write(context, ApiError.NoSuchFile, "The artifact was not found in this run.");
            return;
        }

        var id = new KeptFileId(view.TenantId, view.SessionId, file.Sha256);
        if (await kept.Size(id, context.RequestAborted) is { } size)
            await Send(context, id, file, size);
        else if (await retention.Find(view.TenantId, view.SessionId, context.RequestAborted) is { Stage: > RetentionStage.Archived } archive)
            await ArchivedAnswer.Write(context, archive, "The artifacts");
        else
            await ProblemAnswer.Write(context, ApiError.NoSuchFile, "The content of this artifact is not stored.");
    }

    private async Task Send(HttpContext context, KeptFileId id, KeptFileAnswer file, long size)
    {
        if (Range(context, id, size) is not var (from, to))
        {
            context.Response.Headers.ContentRange = $"bytes */{size}";
            await ProblemAnswer.Write(context, ApiError.RangeNotSatisfiable, $"The file size is {size} bytes.");
            return;
        }

        // Audit the download before sending the first byte.
        if (from == 0) await Note(context, id, file);
        var headers = context.Response.Headers;
        var isPart = to - from < size;
        context.Response.StatusCode = isPart ? StatusCodes.Status206PartialContent : StatusCodes.Status200OK;
        if (isPart) headers.ContentRange = $"bytes {from}-{to - 1}/{size}";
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
                var piece = await kept.Read(id, from, context.RequestAborted);
                // The artifact was deleted during the download. Fail so that the client does not mistake a partial file for a complete one.
                if (piece.IsEmpty) throw new StoreUnavailableException("The file no longer exists.");
                if (piece.Length > to - from) piece = piece[..(int)(to - from)];
                await context.Response.Body.WriteAsync(piece, context.RequestAborted);
                from += piece.Length;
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
    private static (long From, long To)? Range(HttpContext context, KeptFileId id, long size)
    {
        var headers = context.Request.GetTypedHeaders();
        var isOther = headers.IfRange is { } condition && condition.EntityTag?.Tag != $"\"{id.Sha256}\"";
        // HTTP allows a server to respond to a multi-range request with the whole file.
        if (isOther || headers.Range is not { Unit.Value: "bytes", Ranges: { Count: 1 } ranges }) return (0, size);
        var range = ranges.First();
        if (range.From is not { } from) return range.To is > 0 and { } last ? (Math.Max(0, size - last), size) : null;
        return from < size ? (from, Math.Min(size, (range.To ?? long.MaxValue - 1) + 1)) : null;
    }

    private Task Note(HttpContext context, KeptFileId id, KeptFileAnswer file)
    {
        var actor = Caller.ActorOf(context);
        var detail = string.Create(CultureInfo.InvariantCulture, $"{file.Name} of step {file.StepNumber}, SHA-256 {id.Sha256}");
        var trace = RequestTrace.Of(context).TraceId;
        return audit.Write(
            new(time.GetUtcNow(), actor.Subject, actor.Tenant, "file.read", $"session:{id.Session}", "ok", actor.Ip, trace, detail),
            context.RequestAborted);
    }

    private static IEnumerable<KeptFileAnswer> FilesOf(SessionView view)
    {
        foreach (var step in view.Steps)
        {
            foreach (var file in step.KeptFiles.IsDefault ? [] : step.KeptFiles)
                yield return new(step.StepNumber, null, file.Name, file.Size, file.Sha256);
            foreach (var host in step.Hosts.IsDefault ? [] : step.Hosts)
            {
                foreach (var file in host.KeptFiles.IsDefault ? [] : host.KeptFiles)
                    yield return new(step.StepNumber, host.Host, file.Name, file.Size, file.Sha256);
            }
        }
    }
}

/// <summary>An artifact that a step saved.</summary>
internal sealed record KeptFileAnswer(int StepNumber, string? Host, string Name, long Size, string Sha256);
