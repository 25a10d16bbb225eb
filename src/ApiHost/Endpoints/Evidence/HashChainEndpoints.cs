using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Evidence;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Evidence;

/// <summary>
/// Handles <c>GET /api/v1/executions/{id}/chain</c>. Verifies the hash chain by rehashing every stored event up to the current head.
/// </summary>
internal sealed class HashChainEndpoints(IEvidenceReader evidenceReader, StoredChainVerifier chainVerifier)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGroup("/api/v1/executions/{id}/chain")
            .RequireAuthorization(AccessPolicies.Read)
            .MapGet("", VerifyHashChainAsync, new RouteDoc("Verify the hash chain of a run's events") { ResponseType = typeof(ChainView) });

    private async Task VerifyHashChainAsync(HttpContext context)
    {
        if (await RequestSessionResolver.ParseIdOrWriteNotFoundAsync(context) is not { } id)
            return;
        if (await evidenceReader.GetEvidenceHeadAsync(AuthenticatedCaller.FromContext(context).Actor.Tenant, id,
            context.RequestAborted) is not { } head) await RequestSessionResolver.WriteNotFoundOrArchivedAsync(context);
        else await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, await chainVerifier.VerifyAsync(head, context.RequestAborted));
    }
}
