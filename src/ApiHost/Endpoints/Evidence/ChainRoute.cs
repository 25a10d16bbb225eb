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
internal sealed class ChainRoute(IEvidenceReader evidence, ChainVerifier chains)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGroup("/api/v1/executions/{id}/chain")
            .RequireAuthorization(AccessPolicies.Read)
            .Get("", Handle, new RouteDoc("Verify the hash chain of a run's events") { Answer = typeof(ChainView) });

    private async Task Handle(HttpContext context)
    {
        if (await OwnSession.Number(context) is not { } id) return;
        if (await evidence.Head(Caller.Of(context).Actor.Tenant, id, context.RequestAborted) is not { } head) await OwnSession.Missing(context);
        else await Answer.Json(context, StatusCodes.Status200OK, await chains.VerifyAsync(head, context.RequestAborted));
    }
}
