using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Approvals;

/// <summary>Handles <c>GET /api/v1/approvals</c>.</summary>
internal sealed class ApprovalEndpoints(ApprovalInbox inbox)
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/approvals", ListAsync)
        .WithSummary("List approvals, sorted by expiration time")
        .RequireAuthorization(AccessPolicies.Read);

    private Task<ApiResult<Page<ApprovalItem>>> ListAsync(Query<ApprovalListQuery> query, ApiCaller caller, CancellationToken cancellationToken)
    {
        var list = query.Value;
        var isBrief = list.View == ViewParameter.Brief;
        var filter = new ApprovalFilter(list.State, list.SessionId is { } id ? new SessionId(id) : null, list.Steps);
        var detail = new ApprovalDetail(isBrief, list.Steps, list.AllHosts ?? !isBrief);
        return PaginationHelper.ReadPageAsync(() => inbox.ListAsync(caller.Actor, filter, detail, list.Limit, list.Cursor, cancellationToken));
    }
}

internal sealed record ApprovalListQuery : PageQuery
{
    [AllowedValues("open", "decided", "all"), Description("Filter by state (default: open)")]
    public string State { get; init; } = "open";

    [Range(1, long.MaxValue), Description("Filter by run ID")]
    public long? SessionId { get; init; }

    [Description("Set to false to omit steps, commands and the output of earlier steps")]
    public bool Steps { get; init; } = true;

    [Description("Set to false to list at most 20 hosts per step. The total is returned in host_count")]
    public bool? AllHosts { get; init; }

    [AllowedValues(ViewParameter.Full, ViewParameter.Brief)]
    [Description("Set to brief to list each repeated step once, even if steps is false, and change the default of all_hosts to false (default: full)")]
    public string? View { get; init; }
}
