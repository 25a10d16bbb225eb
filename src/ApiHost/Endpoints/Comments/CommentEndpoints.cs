using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Endpoints.Investigations;
using Cavra.Actors.ApiHost.Endpoints.Teams;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Comments;
using Cavra.Actors.Comments;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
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
    public void Map(IEndpointRouteBuilder routes)
    {
        MapComments(routes.MapGroup("/api/v1/executions/{id}/comments"), "a run", new("session", ResolveSessionIdAsync));
        MapComments(routes.MapGroup("/api/v1/investigations/{id}/comments"), "an investigation", new("investigation", ResolveInvestigationIdAsync));
    }

    private void MapComments(RouteGroupBuilder group, string noun, CommentTarget target)
    {
        group.RequireAuthorization(AccessPolicies.Read);
        group.MapGet("", (Query<PageQuery> query, HttpContext context) => ListAsync(target, query.Value, context))
            .WithSummary($"List comments on {noun}, oldest first");
        group.MapPost("", (CommentRequest request, HttpContext context) => AddAsync(target, request, context))
            .WithSummary($"Comment on {noun}")
            .WithRequestExample("""{"text":"the volume was full again; INC-4712 tracks the root cause"}""")
            .WithIdempotencyKey().WithStatus(StatusCodes.Status201Created).ProducesErrors(ApiError.TooManyComments)
            .RequireAuthorization(AccessPolicies.Comment);
        group.MapDelete("/{comment}", (string comment, HttpContext context) => WithdrawAsync(target, comment, context))
            .WithSummary("Withdraw your own comment. The text is removed, but a record of the comment remains")
            .ProducesErrors(ApiError.NotAuthor)
            .RequireAuthorization(AccessPolicies.Comment);
    }

    private async Task<ApiResult<Page<RunComment>>> ListAsync(CommentTarget target, PageQuery query, HttpContext context)
    {
        if (await target.ResolveId(context, false) is not { } id) return ApiResult<Page<RunComment>>.ProblemWritten;
        if (context.Features.Get<InvestigationGuest>() is not null) return new Page<RunComment>([], null);
        return await PaginationHelper.ReadPageAsync(
            () => comments.ListCommentsAsync(ApiCaller.From(context).Tenant, id, query.Limit, query.Cursor, context.RequestAborted));
    }

    private async Task<ApiResult<RunComment>> AddAsync(CommentTarget target, CommentRequest request, HttpContext context)
    {
        if (await target.ResolveId(context, true) is not { } id) return ApiResult<RunComment>.ProblemWritten;
        var author = ApiCaller.From(context).ToAuthor();
        return await idempotentRequests.ExecuteAsync(
            context, async () => ApiResults.From(await editor.AddCommentAsync(author, target.AuditObjectType, id, request.Text)));
    }

    private async Task<ApiResult<RunComment>> WithdrawAsync(CommentTarget target, string comment, HttpContext context)
    {
        if (await target.ResolveId(context, true) is not { } id) return ApiResult<RunComment>.ProblemWritten;
        var author = ApiCaller.From(context).ToAuthor();
        return ApiResults.From(await editor.WithdrawCommentAsync(author, target.AuditObjectType, id, comment, context.RequestAborted));
    }

    private async ValueTask<SessionId?> ResolveInvestigationIdAsync(HttpContext context, bool isWrite)
    {
        var found = await investigations.FindAsync(NamedResourceHelper.GetResourceName(context), context);
        if (found.Refusal is { } refusal) await ProblemResponseWriter.WriteAsync(context, refusal);
        return found.Item?.Investigation.InvestigationId;
    }

    private async ValueTask<SessionId?> ResolveSessionIdAsync(HttpContext context, bool isWrite)
    {
        var (id, refusal) = await FindSessionIdAsync(context, isWrite);
        if (refusal is null) return id;
        await ProblemResponseWriter.WriteAsync(context, refusal);
        return null;
    }

    private async Task<(SessionId? Id, Refusal? Refusal)> FindSessionIdAsync(HttpContext context, bool isWrite)
    {
        if (!isWrite)
        {
            var head = await sessionResolver.FindHeadAsync(context);
            return (head.Body?.SessionId, head.Refusal);
        }

        var found = await sessionResolver.FindViewAsync(context);
        if (found.Body is not { } run) return (null, found.Refusal);
        return (run.SessionId, accountLimits.CheckScope(AuthenticatedCaller.FromContext(context).Actor, run.RunbookId, run.Environment));
    }

    /// <summary>A type of resource that can have comments.</summary>
    /// <param name="AuditObjectType">The resource's object type in the audit log.</param>
    /// <param name="ResolveId">
    /// Resolves the resource's ID for reading (false) or writing (true). Returns null after writing an error response.
    /// </param>
    private sealed record CommentTarget(string AuditObjectType, Func<HttpContext, bool, ValueTask<SessionId?>> ResolveId);
}

internal sealed record CommentRequest : IApiRequest
{
    [Required, Masked(RunComment.MaxTextLength), Description("The comment text. Secrets that match a redaction rule are masked")]
    public string Text { get; init; } = "";
}
