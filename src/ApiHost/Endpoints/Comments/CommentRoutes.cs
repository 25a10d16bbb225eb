using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Endpoints.Investigations;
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
internal sealed class CommentRoutes(
    IRunComments comments,
    OwnSession own,
    OwnInvestigation investigations,
    IdempotentRequests requests,
    AccountLimits accounts,
    CommentEditor editor
)
{
    /// <summary>Describes a type of resource that can have comments.</summary>
    /// <param name="Path">The route of the resource's comments.</param>
    /// <param name="Word">The resource's name in API descriptions, including its article.</param>
    /// <param name="Object">The resource's object type in the audit log.</param>
    /// <param name="Find">
    /// Resolves the resource's ID for reading (false) or writing (true). Returns null after writing an error response.
    /// </param>
    private sealed record Kind(string Path, string Word, string Object, Func<HttpContext, bool, ValueTask<SessionId?>> Find);

    public void Map(IEndpointRouteBuilder routes)
    {
        Map(routes, new("/api/v1/executions/{id}/comments", "a run", "session", OfSession));
        Map(routes, new("/api/v1/investigations/{id}/comments", "an investigation", "investigation", OfInvestigation));
    }

    private void Map(IEndpointRouteBuilder routes, Kind kind)
    {
        var group = routes.MapGroup(kind.Path).RequireAuthorization(AccessPolicies.Read);
        group.Get("", context => List(context, kind), new RouteDoc($"List comments on {kind.Word}, oldest first")
        {
            Answer = typeof(Page<RunComment>),
            Query = [.. Field.Page],
        });
        group
            .Post("", context => Add(context, kind), new RouteDoc($"Comment on {kind.Word}")
            {
                Status = 201,
                Answer = typeof(RunComment),
                Body = new("CommentRequest", static body => Said(body)),
                BodyExample = """{"text":"the volume was full again; INC-4712 tracks the root cause"}""",
                Codes = [ApiError.TooManyComments],
                Idempotent = true,
            })
            .RequireAuthorization(AccessPolicies.Comment);
        group
            .Delete("/{comment}", context => Withdraw(context, kind), new RouteDoc(
                "Withdraw your own comment. The text is removed, but a record of the comment remains")
            {
                Answer = typeof(RunComment),
                Codes = [ApiError.NotAuthor],
            })
            .RequireAuthorization(AccessPolicies.Comment);
    }

    private async Task List(HttpContext context, Kind kind)
    {
        var query = new Query(context);
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.IsGood() || await kind.Find(context, false) is not { } id) return;
        await Paging.Answer(context, () => comments.List(Caller.Of(context).Actor.Tenant, id, limit, cursor, context.RequestAborted));
    }

    private async Task Add(HttpContext context, Kind kind)
    {
        var actor = Caller.ActorOf(context);
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var key = IdempotencyKey.Read(context, body);
        var text = Said(body);
        if (!await body.IsGood(context) || await kind.Find(context, true) is not { } session) return;
        var mark = key is null ? null : new IdempotencyMark(key, body.Digest(), $"POST {context.Request.Path}");
        await requests.Run(context, actor.Tenant, mark, lookFirst: true, async _ =>
        {
            var added = await editor.AddAsync(Named.AuthorOf(context), kind.Object, session, text);
            if (added.Refusal is { } refusal) await ProblemAnswer.Write(context, refusal);
            else await requests.Answer(context, actor.Tenant, mark, StatusCodes.Status201Created, Answer.ToBytes(added.Item!));
            return true;
        });
    }

    private static string Said(JsonBody body) =>
        body.MaskedText("text", "The comment text. Secrets that match a redaction rule are masked", RunComment.MaxText, required: true) ?? "";

    private async Task Withdraw(HttpContext context, Kind kind)
    {
        if (await kind.Find(context, true) is not { } session) return;
        var id = context.Request.RouteValues["comment"] as string ?? "";
        await Named.Write(context, await editor.WithdrawAsync(Named.AuthorOf(context), kind.Object, session, id, context.RequestAborted));
    }

    private async ValueTask<SessionId?> OfInvestigation(HttpContext context, bool writes) =>
        (await investigations.Find(context))?.Investigation.InvestigationId;

    private async ValueTask<SessionId?> OfSession(HttpContext context, bool writes)
    {
        if (!writes) return (await own.Head(context))?.SessionId;
        if (await own.View(context) is not { } session) return null;
        if (accounts.Scope(Caller.Of(context).Actor, session.RunbookId, session.Environment) is not { } outside) return session.SessionId;
        await ProblemAnswer.Write(context, outside);
        return null;
    }
}
