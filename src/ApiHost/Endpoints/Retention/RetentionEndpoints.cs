using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Retention;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Retention;

/// <summary>
/// The endpoints for retention status, sweep previews and legal holds (docs/guides/evidence.md). Admins and auditors can read them. Only
/// admins can place or release a hold.
/// </summary>
internal sealed class RetentionEndpoints(IRetentionStore store, RetentionService service)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/retention").RequireAuthorization(AccessPolicies.AdminOrAuditor);
        group.MapGet("", GetStatusAsync).WithSummary("Get the retention settings and cleanup progress").WithQuery<NoQuery>();
        group.MapGet("/plan", PreviewSweepAsync).WithSummary("Preview what the next retention cleanup would delete").WithQuery<NoQuery>();
        group.MapGet("/holds", ListHoldsAsync).WithSummary("List legal holds");
        group.MapPost("/holds", PlaceHoldAsync)
            .WithSummary("Place a legal hold on a run or on all runs for a ticket")
            .WithRequestExample("""{"ticket":"INC-4711","reason":"litigation hold 2026-14"}""")
            .WithStatus(StatusCodes.Status201Created).ProducesErrors(ApiError.AlreadyHeld)
            .RequireAuthorization(AccessPolicies.Admin);
        group.MapDelete("/holds/{id}", ReleaseHoldAsync)
            .WithSummary("Release a legal hold. The ID has the form run:7 or ticket:INC-4711")
            .RequireAuthorization(AccessPolicies.Admin);
    }

    private async Task<ApiResult<RetentionStatusView>> GetStatusAsync(ApiCaller caller, CancellationToken token) =>
        await service.GetStatusAsync(caller.Tenant, token);

    private async Task<ApiResult<Page<RetentionPlanView>>> PreviewSweepAsync(ApiCaller caller, CancellationToken token) =>
        new Page<RetentionPlanView>(await service.PlanSweepAsync(caller.Tenant, token), null);

    private async Task<ApiResult<Page<RetentionHold>>> ListHoldsAsync(Query<PageQuery> query, ApiCaller caller, CancellationToken token) =>
        PaginationHelper.ToPage(await store.ListLegalHoldsAsync(caller.Tenant, token), RetentionService.GetHoldId, query.Value);

    private async Task<ApiResult<RetentionHold>> PlaceHoldAsync(HoldRequest request, ApiCaller caller, CancellationToken token) =>
        ApiResults.From(await service.PlaceHoldAsync(caller.ToAuthor(), request.Run, request.Ticket, request.Reason, token));

    private async Task<ApiResult<RetentionHold>> ReleaseHoldAsync(string id, ApiCaller caller, CancellationToken token) =>
        ApiResults.From(await service.LiftHoldAsync(caller.ToAuthor(), id, token));
}

internal sealed record HoldRequest : IApiRequest, IValidatableObject
{
    [Range(1, int.MaxValue), Description("The run ID")]
    public int? Run { get; init; }

    [Name(200), Description("The ticket ID. Specify either run or ticket")]
    public string? Ticket { get; init; }

    [Required, Masked(2000), Description("The reason")]
    public string Reason { get; init; } = "";

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (Run is null == Ticket is null) yield return new("specify either run or ticket", ["run"]);
        // The CLI refuses such a path, because a proxy could resolve it to another hold.
        if (Ticket is not null && UrlDotSegmentDetector.FindDotSegment($"http://server/ticket:{Uri.EscapeDataString(Ticket)}") is not null)
            yield return new("must not have . or .. as a path segment; place a hold on each of its runs instead", ["ticket"]);
    }
}
