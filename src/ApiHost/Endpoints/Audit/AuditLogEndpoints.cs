using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Evidence;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.ApiHost.Endpoints.Audit;

/// <summary>Handles <c>GET /api/v1/audit</c>. Lets auditors search the audit log, newest first, and export it as CSV.</summary>
internal sealed class AuditLogEndpoints(
    IAuditSearch auditSearch, ServiceAccountAuthorizer accounts, IPersonNames names, AuditRunDescriber runs)
{
    private readonly NamedAuditSearch _search = new(auditSearch, names);

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/audit").RequireAuthorization(AccessPolicies.Auditor);
        group.MapGet("", ListAsync).WithSummary("List audit log entries, newest first. A page can be short or empty even when more pages follow");
        group.MapGet("/csv", ExportAsync)
            .WithSummary($"Export up to {AuditCsvExporter.MaxRows:N0} audit log entries as CSV")
            .ProducesContent("text/csv");
    }

    private Task<ApiResult<Page<AuditEntry>>> ListAsync(Query<AuditListQuery> query, ApiCaller caller, CancellationToken cancellationToken) =>
        PaginationHelper.ReadPageAsync(async () =>
        {
            var filter = ToFilter(query.Value, caller.Actor);
            var page = await _search.SearchAsync(caller.Tenant, filter, query.Value.Limit, query.Value.Cursor, cancellationToken);
            return page with { Items = await runs.AddRunsAsync(caller.Actor, page.Items, cancellationToken) };
        });

    private Task ExportAsync(Query<AuditFilterQuery> query, ApiCaller caller, HttpContext context) =>
        AuditCsvExporter.WriteCsvAsync(context, _search, ToFilter(query.Value, caller.Actor));

    private AuditFilter ToFilter(AuditFilterQuery query, Actor actor) => new()
    {
        Text = query.Text,
        Actor = query.Actor,
        Action = query.Action,
        Object = query.Object,
        Refused = query.Outcome is null ? null : query.Outcome == "refused",
        Since = query.Since,
        Until = query.Until,
        SearchesRuns = accounts.ListReadableEnvironments(actor) is null && !RunAuthorizer.CanHideRuns(actor),
    };
}

internal record AuditFilterQuery : IApiRequest
{
    [Description("Search all fields for this text (case-insensitive), and the commands and targets of runs for its words")]
    public string? Text { get; init; }

    [Description("Filter by actor. The actor, action and target filters accept a trailing * as a wildcard")]
    public string? Actor { get; init; }

    [Description("Filter by action, such as session.create or session.*")]
    public string? Action { get; init; }

    [Description("Filter by the resource that was acted on, such as session:12")]
    public string? Object { get; init; }

    [AllowedValues("ok", "refused"), Description("Filter by outcome: 'ok' (succeeded) or 'refused' (any other outcome)")]
    public string? Outcome { get; init; }

    [Description("Include only entries at or after this time")]
    public DateTimeOffset? Since { get; init; }

    [Description("Include only entries before this time")]
    public DateTimeOffset? Until { get; init; }
}

internal sealed record AuditListQuery : AuditFilterQuery
{
    [Range(1, 200), Description("Page size (default: 50)")]
    public int Limit { get; init; } = PageQuery.DefaultLimit;

    [Description("The next_cursor value from the previous page")]
    public string? Cursor { get; init; }
}
