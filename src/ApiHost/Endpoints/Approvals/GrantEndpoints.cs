using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Grants;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Approvals;

/// <summary>Lists and revokes grants. A vote creates them.</summary>
internal sealed class GrantEndpoints(GrantService grants)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/grants").RequireAuthorization(AccessPolicies.Read);
        group.MapTypedGet("", ListAsync, new RouteDoc("List grants, newest first")
        {
            QueryParameters =
            [
                new("all", "Set to true to include expired and revoked grants", Schema: QueryParameterDoc.BooleanSchema),
                .. QueryParameterDoc.PagingParameters,
            ],
        });
        group.MapTypedGet("/{id}", GetAsync, new RouteDoc("Get a grant"));
        group.MapTypedPost("/{id}/revoke", RevokeAsync, new RouteDoc("Revoke a grant. Repeating the request changes nothing")
        {
            Body = RequestBodyDoc.Empty,
            BodyExample = "{}",
        }).RequireAuthorization(AccessPolicies.HumanApprover);
    }

    private async Task<ApiResult<Page<Grant>>> ListAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var includesEnded = query.GetBoolean("all");
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.ValidateOrWriteProblemAsync()) return ApiResult<Page<Grant>>.ProblemWritten;
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        try
        {
            return await grants.ListAsync(actor, includesEnded, limit, cursor, context.RequestAborted);
        }
        catch (BadCursorException)
        {
            await ProblemResponseWriter.WriteValidationErrorAsync(context, "cursor", "is not a valid cursor for this list");
            return ApiResult<Page<Grant>>.ProblemWritten;
        }
    }

    private async Task<ApiResult<Grant>> GetAsync(HttpContext context)
    {
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var result = await grants.GetAsync(actor, NamedResourceHelper.GetResourceName(context), context.RequestAborted);
        return new() { Body = result.Item, Refusal = result.Refusal };
    }

    private async Task<ApiResult<Grant>> RevokeAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, optional: true);
        if (body is null || !await body.ValidateOrWriteProblemAsync(context)) return ApiResult<Grant>.ProblemWritten;
        var author = NamedResourceHelper.GetAuthor(context);
        var result = await grants.RevokeAsync(author, NamedResourceHelper.GetResourceName(context), context.RequestAborted);
        return new() { Body = result.Item, Refusal = result.Refusal };
    }
}
