using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Runbooks;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Inputs;

internal sealed record FolderArchiveRequest : IApiRequest
{
    [Required, NameList(InputFile.MaxParts, 64)]
    [Description("The SHA-256 digests of the parts, in order. Upload each with POST /api/v1/input-files")]
    public List<string> Parts { get; init; } = [];
}

/// <summary>The state of a folder archive that is uploaded in parts.</summary>
/// <param name="MissingParts">The digests of the parts to upload before you repeat the request. Empty if the archive is saved.</param>
internal sealed record FolderArchiveAnswer(ImmutableArray<string> MissingParts);

/// <summary>Handles <c>PUT /api/v1/folder-archives/{id}</c>, which joins uploaded files into the archive of a large step folder.</summary>
internal sealed class FolderArchiveEndpoints(FolderArchiveService folders, IAuditLog audit, TimeProvider time)
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapPut("/api/v1/folder-archives/{id}", JoinPartsAsync)
        .WithSummary("Assemble uploaded parts into a folder archive. Use this for archives larger than 10 MiB. The ID is the SHA-256 digest of the whole archive")
        .WithRequestExample($$"""{"parts":["{{new string('a', 64)}}","{{new string('b', 64)}}"]}""")
        .ProducesErrors(ApiError.FileTooLarge, ApiError.DigestMismatch)
        .RequireAuthorization(AccessPolicies.PreviewPlans);

    private async Task<ApiResult<FolderArchiveAnswer>> JoinPartsAsync(
        string id, FolderArchiveRequest request, ApiCaller caller, CancellationToken cancellationToken)
    {
        if (!request.Parts.Prepend(id).All(InputFile.IsValidDigest))
            return Refusal.Create(ApiError.ValidationFailed, "The archive ID and each part ID must be a SHA-256 digest in lowercase hex.");
        var (missing, refusal) = await folders.JoinPartsAsync(caller.Tenant, id, request.Parts, cancellationToken);
        if (refusal is not null) return refusal;

        // Also audit a request for an archive that is already saved, so that a retry after a crash does not leave it unrecorded.
        var entry = caller.ToAuthor().CreateAuditEntry(time.GetUtcNow(), "folder.put", $"folder:{id}", null);
        if (missing.IsEmpty) await audit.WriteEntryAsync(entry, CancellationToken.None);
        return new FolderArchiveAnswer(missing);
    }
}
