using Cavra.Actors.ApiHost.Endpoints.Targets;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Targets;
using Cavra.Actors.Clouds;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Clouds;

/// <summary>The endpoints for the clouds in the inventory (docs/guides/clouds.md).</summary>
internal static class CloudEndpoints
{
    private static readonly TargetRouteOptions Options = new("/api/v1/clouds", "cloud", "CloudRequest")
    {
        BodyExample = """{"environment":"dev","provider":"aws","write_role":"arn:aws:iam::111122223333:role/cavra-write"}""",
        PutErrorCodes = [ApiError.VersionConflict, ApiError.CloudsFull, ApiError.UnknownCredential, ApiError.CredentialScope],
        DeleteRemark = "Only the inventory entry is deleted, not the account or its credentials",
    };

    public static void MapCloudEndpoints(this IEndpointRouteBuilder routes)
    {
        var group = routes.GetOrCreateEndpoints<TargetEndpoints<InventoryCloud>>().Map<TargetQuery<InventoryCloud>>(routes, Options);
        group.MapPost("/{id}/check", CheckAsync)
            .WithSummary("Test a cloud. Starts a run that looks for its programs on a worker, and runs its check command with each login")
            .WithRequestExample(TargetCheckRequest.Example)
            .WithStatus(201)
            .ProducesErrors(
                ApiError.PolicyDenied, ApiError.QuorumUnsatisfiable, ApiError.UnknownCredential, ApiError.CredentialScope, ApiError.TargetInvalid)
            .RequireAuthorization(AccessPolicies.Admin);
    }

    private static Task<ApiResult<SessionView>> CheckAsync(
        string id, CloudCheck request, TargetEndpoints<InventoryCloud> clouds, HttpContext context) =>
        clouds.StartCheckAsync(id, TargetCheck.ForCloud, request.TicketId, context);
}
