using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Previews;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>The endpoint for the lists that a step's preview made on its hosts.</summary>
internal sealed class MatchListEndpoints(RequestSessionResolver sessions, MatchListService lists)
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/executions/{id}/steps/{step}/matches", GetAsync)
        .WithSummary("List the files, processes or packages of a preview. Before the approval, only approvers can see a list that needed privileges")
        .ProducesErrors(ApiError.NoResult, ApiError.NoSuchStep, ApiError.SessionArchived)
        .RequireAuthorization(AccessPolicies.Read);

    private async Task<ApiResult<StepMatches>> GetAsync(Query<MatchListQuery> query, ApiCaller caller, HttpContext context)
    {
        var step = await sessions.FindStepAsync(context);
        if (step.Body is null) return step.Refusal!;
        var run = await sessions.FindViewAsync(context);
        if (run.Body is null) return run.Refusal!;
        var result = await lists.ReadAsync(caller.ToAuthor(), run.Body, step.Body, query.Value.Host, query.Value.Page, context.RequestAborted);
        context.Response.Headers.CacheControl = "no-store";
        return new() { Body = result.Item, Refusal = result.Refusal };
    }
}

internal sealed record MatchListQuery : IApiRequest, IValidatableObject
{
    [Description("The host (default: the first 20)")]
    public string? Host { get; init; }

    [Range(0, MatchPage.MaxPage), Description("The page of the host's entries, from 1 (default: 0, a sample)")]
    public int Page { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        if (Page > 0 && Host is null) errors.Fail("page", "needs a host");
        return errors;
    }
}
