using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Policy;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

/// <summary>Handles <c>POST /api/v1/policy/suggest</c>, which returns the policy entries that commands need. Nothing is saved.</summary>
internal sealed class PolicySuggestionEndpoints(PolicySuggestionService suggestions)
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapPost("/api/v1/policy/suggest", SuggestAsync)
        .WithSummary("Suggest the minimal policy rules needed to allow a runbook, a Markdown page or a command. Nothing is saved")
        .WithRequestExample("""{"runbook_id":"rb-disk-pressure","environment_profile":"prod-standard"}""")
        .ProducesErrors(ApiError.RunbookNotFound, ApiError.InputsInvalid, ApiError.SecretInCommand)
        .RequireAuthorization(AccessPolicies.Admin);

    private async Task<ApiResult<PolicySuggestionResponse>> SuggestAsync(
        PolicySuggestionRequest request, RequestErrors errors, ApiCaller caller, CancellationToken token)
    {
        request.CheckEnvironment(errors);
        if (!errors.HasInvalidFields) request.CheckSubject(errors);
        if (errors.HasErrors) return errors.ToRefusal();
        return ApiResults.From(await suggestions.SuggestAsync(request.ToSubject(caller.Actor), token));
    }
}
