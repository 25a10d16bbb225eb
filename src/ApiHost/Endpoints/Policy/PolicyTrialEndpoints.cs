using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

/// <summary>
/// Handles <c>POST /api/v1/policy/trials</c>, which simulates a policy against past runs. The simulation saves nothing and has no side
/// effects.
/// </summary>
internal sealed class PolicyTrialEndpoints(PolicyTrialRunner runner)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGroup("/api/v1/policy/trials")
            .RequireAuthorization(AccessPolicies.Admin)
            .MapPost("", SimulatePolicyAsync, new RouteDoc("Evaluate past runs against a draft policy and compare the results with those of the active policy")
            {
                ResponseType = typeof(PolicyTrialReport),
                Body = new("PolicyTrial", static body => ReadTrialRequest(body)),
                BodyExample = """{"data":"version: 1\n...","since":"2026-10-01T00:00:00Z"}""",
            });

    private static (string Data, DateTimeOffset? Since) ReadTrialRequest(JsonBody body) => (
        body.ReadString("data", "The policy to simulate, in YAML", PolicyData.MaxBytes, required: true) ?? "",
        body.ReadTimestamp("since", "Include runs requested since this time (default: the last 90 days)"));

    private async Task SimulatePolicyAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var (text, since) = ReadTrialRequest(body);
        var trialPolicy = body.HasErrors ? null : PolicyTextValidator.ParseFromRequest(text, body, isTrial: true);
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        var report = await runner.RunTrialAsync(AuthenticatedCaller.FromContext(context).Actor, trialPolicy!, since, context.RequestAborted);
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, report);
    }
}
