using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Evidence;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Queries;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.ApiHost.Endpoints.Audit;

/// <summary>Handles <c>GET /api/v1/audit</c>. Lets auditors search the audit log, newest first, and export it as CSV.</summary>
internal sealed class AuditLogEndpoints(
    IAuditSearch auditSearch, ServiceAccountAuthorizer accounts, IPersonNames names, AuditRunDescriber runs)
{
    private static readonly ImmutableArray<QueryParameterDoc> FilterParameters =
    [
        new("text", "Search all fields for this text (case-insensitive), and the commands and targets of runs for its words"),
        new("actor", "Filter by actor. The actor, action and target filters accept a trailing * as a wildcard"),
        new("action", "Filter by action, such as session.create or session.*"),
        new("object", "Filter by the resource that was acted on, such as session:12"),
        new("outcome", "Filter by outcome: 'ok' (succeeded) or 'refused' (any other outcome)", Schema: QueryParameterDoc.CreateEnumSchema("ok, refused")),
        new("since", "Include only entries at or after this time"),
        new("until", "Include only entries before this time"),
    ];

    private readonly NamedAuditSearch _search = new(auditSearch, names);

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/audit").RequireAuthorization(AccessPolicies.Auditor);
        group.MapGet(
            "",
            ListAuditEntriesAsync,
            new RouteDoc("List audit log entries, newest first. A page can be short or empty even when more pages follow")
            {
                ResponseType = typeof(Page<AuditEntry>),
                QueryParameters = [.. FilterParameters, .. QueryParameterDoc.PagingParameters],
            }
        );
        group.MapGet(
            "/csv",
            ExportCsvAsync,
            new RouteDoc($"Export up to {AuditCsvExporter.MaxRows:N0} audit log entries as CSV")
            {
                ResponseMediaType = "text/csv",
                QueryParameters = FilterParameters
            }
        );
    }

    private async Task ListAuditEntriesAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var filter = ReadFilter(query) with { SearchesRuns = CanReadAllRuns(context) };
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.ValidateOrWriteProblemAsync()) return;
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        await PaginationHelper.WritePageAsync(context, async () =>
        {
            var page = await _search.SearchAsync(actor.Tenant, filter, limit, cursor, context.RequestAborted);
            return page with { Items = await runs.AddRunsAsync(actor, page.Items, context.RequestAborted) };
        });
    }

    private async Task ExportCsvAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var filter = ReadFilter(query) with { SearchesRuns = CanReadAllRuns(context) };
        if (await query.ValidateOrWriteProblemAsync()) await AuditCsvExporter.WriteCsvAsync(context, _search, filter);
    }

    private bool CanReadAllRuns(HttpContext context)
    {
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        return accounts.ListReadableEnvironments(actor) is null && !RunAuthorizer.CanHideRuns(actor);
    }

    private static AuditFilter ReadFilter(QueryParameterReader query)
    {
        var outcome = query.ReadText("outcome");
        if (outcome is not (null or "ok" or "refused")) query.Fail<string>("outcome", "must be 'ok' or 'refused'");
        return new()
        {
            Text = query.ReadText("text"),
            Actor = query.ReadText("actor"),
            Action = query.ReadText("action"),
            Object = query.ReadText("object"),
            Refused = outcome is null ? null : outcome == "refused",
            Since = query.GetTimestamp("since"),
            Until = query.GetTimestamp("until"),
        };
    }
}
