using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Runbooks;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Inputs;

/// <summary>The state of a folder archive that is uploaded in parts.</summary>
/// <param name="MissingParts">The digests of the parts to upload before you repeat the request. Empty if the archive is saved.</param>
internal sealed record FolderArchiveAnswer(ImmutableArray<string> MissingParts);

/// <summary>Handles <c>PUT /api/v1/folder-archives/{id}</c>, which joins uploaded files into the archive of a large step folder.</summary>
internal sealed class FolderArchiveEndpoints(FolderArchiveService folders, IAuditLog audit, TimeProvider time)
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapPut("/api/v1/folder-archives/{id}", JoinPartsAsync,
        new RouteDoc("Assemble uploaded parts into a folder archive. Use this for archives larger than 10 MiB. The ID is the SHA-256 digest of the whole archive")
        {
            ResponseType = typeof(FolderArchiveAnswer),
            Body = new("FolderArchiveRequest", static body => ReadParts(body)),
            BodyExample = $$"""{"parts":["{{new string('a', 64)}}","{{new string('b', 64)}}"]}""",
            ErrorCodes = [ApiError.FileTooLarge, ApiError.DigestMismatch],
        }).RequireAuthorization(AccessPolicies.PreviewPlans);

    private static List<string> ReadParts(JsonBody body) => body.ReadNameList(
        "parts", "The SHA-256 digests of the parts, in order. Upload each with POST /api/v1/input-files",
        InputFile.MaxParts, 64, required: true) ?? [];

    private async Task JoinPartsAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var (digest, parts) = (context.Request.RouteValues["id"] as string ?? "", ReadParts(body));
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        var actor = AuthenticatedCaller.GetActorWithIpAddress(context);
        var (missing, refusal) = parts.Prepend(digest).All(InputFile.IsValidDigest)
            ? await folders.JoinPartsAsync(actor.Tenant, digest, parts, context.RequestAborted)
            : ([], Refusal.Create(ApiError.ValidationFailed, "The archive ID and each part ID must be a SHA-256 digest in lowercase hex."));
        // Also audit a request for an archive that is already saved, so that a retry after a crash does not leave it unrecorded.
        if (refusal is null && missing.IsEmpty)
        {
            var traceId = RequestTrace.GetOrCreate(context).TraceId;
            await audit.WriteEntryAsync(
                new(time.GetUtcNow(), actor.Subject, actor.Tenant, "folder.put", $"folder:{digest}", "ok", actor.Ip, traceId, null),
                CancellationToken.None);
        }

        if (refusal is not null) await ProblemResponseWriter.WriteAsync(context, refusal);
        else await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, new FolderArchiveAnswer(missing));
    }
}
