using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Audit;

/// <summary><c>GET /api/v1/audit</c>: who did what, newest first, for auditors; also as a table.</summary>
internal sealed class AuditRoutes(IAuditSearch log)
{
    private static readonly ImmutableArray<Field> Filters =
    [
        new("text", "Text in any field, in any case"),
        new("actor", "Who did it; a * at the end stands for any ending, here and in the next two"),
        new("action", "What was done, such as session.create or session.*"),
        new("object", "What it was done to, such as session:12"),
        new("outcome", "ok, or refused for every other outcome", Schema: Field.OneOf("ok, refused")),
        new("since", "Not earlier than this"),
        new("until", "Earlier than this"),
    ];

    /// <summary>Maps the routes.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/audit").WithMetadata(Access.Auditor);
        group.Get(
            "",
            List,
            new RouteDoc("Who did what, newest first; a page may hold few entries, or none, while older ones follow")
            {
                Answer = typeof(Page<AuditEntry>),
                Query = [.. Filters, .. Field.Page],
            }
        );
        group.Get(
            "/csv",
            Table,
            new RouteDoc($"The same entries as a table, at most {AuditTable.MostRows:N0}") { AnswerType = "text/csv", Query = Filters }
        );
    }

    private async Task List(HttpContext context)
    {
        var query = new Query(context);
        var filter = Filter(query);
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.IsGood()) return;
        await Paging.Answer(context, () => log.Search(Caller.Of(context).Actor.Tenant, filter, limit, cursor, context.RequestAborted));
    }

    private async Task Table(HttpContext context)
    {
        var query = new Query(context);
        var filter = Filter(query);
        if (await query.IsGood()) await AuditTable.Write(context, log, filter);
    }

    private static AuditFilter Filter(Query query)
    {
        var outcome = query.Text("outcome");
        if (outcome is not (null or "ok" or "refused")) query.Fail<string>("outcome", "must be ok or refused");
        return new()
        {
            Text = query.Text("text"),
            Actor = query.Text("actor"),
            Action = query.Text("action"),
            Object = query.Text("object"),
            Refused = outcome is null ? null : outcome == "refused",
            Since = query.Moment("since"),
            Until = query.Moment("until"),
        };
    }
}
