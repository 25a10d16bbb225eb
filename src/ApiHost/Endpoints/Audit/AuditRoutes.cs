using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Audit;

/// <summary>Handles <c>GET /api/v1/audit</c>. Lets auditors search the audit log, newest first, and export it as CSV.</summary>
internal sealed class AuditRoutes(IAuditSearch log)
{
    private static readonly ImmutableArray<Field> Filters =
    [
        new("text", "Search all fields for this text (case-insensitive)"),
        new("actor", "Filter by actor. The actor, action and target filters accept a trailing * as a wildcard"),
        new("action", "Filter by action, such as session.create or session.*"),
        new("object", "Filter by the object of the action, such as session:12"),
        new("outcome", "Filter by outcome: 'ok', or 'refused' for all other outcomes", Schema: Field.OneOf("ok, refused")),
        new("since", "Include only entries at or after this time"),
        new("until", "Include only entries before this time"),
    ];

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/audit").RequireAuthorization(AccessPolicies.Auditor);
        group.Get(
            "",
            List,
            new RouteDoc("List audit log entries, newest first. A page can be short or empty even when more pages follow")
            {
                Answer = typeof(Page<AuditEntry>),
                Query = [.. Filters, .. Field.Page],
            }
        );
        group.Get(
            "/csv",
            Table,
            new RouteDoc($"Export up to {AuditTable.MostRows:N0} audit log entries as CSV") { AnswerType = "text/csv", Query = Filters }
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
