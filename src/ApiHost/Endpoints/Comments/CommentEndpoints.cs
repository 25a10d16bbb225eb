using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Endpoints.Investigations;
using Cavra.Actors.ApiHost.Endpoints.Teams;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Comments;
using Cavra.Actors.Comments;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Comments;

/// <summary>
/// Endpoints for comments on sessions and investigations. Comment text is never written to the audit log, because it could not be withdrawn
/// from there.
/// </summary>
internal sealed class CommentEndpoints(
    ISessionCommentStore comments,
    RequestSessionResolver sessionResolver,
    InvestigationRouteResolver investigations,
    IdempotentRequestExecutor idempotentRequests,
    ServiceAccountAuthorizer accountLimits,
    CommentEditor editor
)
{
    /// <summary>Describes a type of resource that can have comments.</summary>
    /// <param name="RoutePattern">The route of the resource's comments.</param>
    /// <param name="DisplayName">The resource's name in API descriptions, including its article.</param>
    /// <param name="AuditObjectType">The resource's object type in the audit log.</param>
    /// <param name="ResolveId">
    /// Resolves the resource's ID for reading (false) or writing (true). Returns null after writing an error response.
    /// </param>
    private sealed record CommentTarget(
        string RoutePattern, string DisplayName, string AuditObjectType, Func<HttpContext, bool, ValueTask<SessionId?>> ResolveId);

    public void Map(IEndpointRouteBuilder routes)
    {
        MapCommentsForTarget(routes, new("/api/v1/executions/{id}/comments", "a run", "session", ResolveSessionIdAsync));
        MapCommentsForTarget(routes, new("/api/v1/investigations/{id}/comments", "an investigation", "investigation", ResolveInvestigationIdAsync));
    }

    private void MapCommentsForTarget(IEndpointRouteBuilder routes, CommentTarget target)
    {
        var group = routes.MapGroup(target.RoutePattern).RequireAuthorization(AccessPolicies.Read);
        group.MapGet("", context => ListCommentsAsync(context, target), new RouteDoc($"List comments on {target.DisplayName}, oldest first")
        {
            ResponseType = typeof(Page<RunComment>),
            QueryParameters = [.. QueryParameterDoc.PagingParameters],
        });
        group
            .MapPost("", context => AddCommentAsync(context, target), new RouteDoc($"Comment on {target.DisplayName}")
            {
                Status = 201,
                ResponseType = typeof(RunComment),
                Body = new("CommentRequest", static body => ReadCommentText(body)),
                BodyExample = """{"text":"the volume was full again; INC-4712 tracks the root cause"}""",
                ErrorCodes = [ApiError.TooManyComments],
                SupportsIdempotencyKey = true,
            })
            .RequireAuthorization(AccessPolicies.Comment);
        group
            .MapDelete("/{comment}", context => WithdrawCommentAsync(context, target), new RouteDoc(
                "Withdraw your own comment. The text is removed, but a record of the comment remains")
            {
                ResponseType = typeof(RunComment),
                ErrorCodes = [ApiError.NotAuthor],
            })
            .RequireAuthorization(AccessPolicies.Comment);
    }

    private async Task ListCommentsAsync(HttpContext context, CommentTarget target)
    {
        var query = new QueryParameterReader(context);
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.ValidateOrWriteProblemAsync() || await target.ResolveId(context, false) is not { } id)
            return;
        if (context.Features.Get<InvestigationGuest>() is not null)
        {
            await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, new Page<RunComment>([], null));
            return;
        }

        await PaginationHelper.WritePageAsync(context,
            () => comments.ListCommentsAsync(AuthenticatedCaller.FromContext(context).Actor.Tenant, id, limit, cursor, context.RequestAborted));
    }

    private async Task AddCommentAsync(HttpContext context, CommentTarget target)
    {
        var actor = AuthenticatedCaller.GetActorWithIpAddress(context);
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var key = IdempotencyKeyReader.ReadFromRequest(context, body);
        var text = ReadCommentText(body);
        if (!await body.ValidateOrWriteProblemAsync(context) || await target.ResolveId(context, true) is not { } sessionId)
            return;
        var idempotency = key is null ? null : new IdempotencyMark(key, body.ComputeDigest(), $"POST {context.Request.Path}");
        await idempotentRequests.ExecuteOrReplayAsync(context, actor.Tenant, idempotency, checkStoreFirst: true, async _ =>
        {
            var result = await editor.AddCommentAsync(NamedResourceHelper.GetAuthor(context), target.AuditObjectType, sessionId, text);
            if (result.Refusal is { } refusal) await ProblemResponseWriter.WriteAsync(context, refusal);
            else await idempotentRequests.StoreAndWriteResponseAsync(
                context, actor.Tenant, idempotency, StatusCodes.Status201Created, ApiResponseWriter.SerializeToUtf8Bytes(result.Item!));
            return true;
        });
    }

    private static string ReadCommentText(JsonBody body) =>
        body.ReadMaskedString(
            "text", "The comment text. Secrets that match a redaction rule are masked", RunComment.MaxTextLength, required: true) ?? "";

    private async Task WithdrawCommentAsync(HttpContext context, CommentTarget target)
    {
        if (await target.ResolveId(context, true) is not { } sessionId)
            return;
        var commentId = context.Request.RouteValues["comment"] as string ?? "";
        await NamedResourceHelper.WriteEditResultAsync(context, await editor.WithdrawCommentAsync(
            NamedResourceHelper.GetAuthor(context), target.AuditObjectType, sessionId, commentId, context.RequestAborted));
    }

    private async ValueTask<SessionId?> ResolveInvestigationIdAsync(HttpContext context, bool isWrite) =>
        (await investigations.FindOrWriteProblemAsync(context))?.Investigation.InvestigationId;

    private async ValueTask<SessionId?> ResolveSessionIdAsync(HttpContext context, bool isWrite)
    {
        if (!isWrite) return (await sessionResolver.GetHeadOrWriteNotFoundAsync(context))?.SessionId;
        var session = await sessionResolver.GetViewOrWriteNotFoundAsync(context);
        if (session is null) return null;
        if (accountLimits.CheckScope(AuthenticatedCaller.FromContext(context).Actor, session.RunbookId, session.Environment) is not { } refusal)
            return session.SessionId;
        await ProblemResponseWriter.WriteAsync(context, refusal);
        return null;
    }
}
