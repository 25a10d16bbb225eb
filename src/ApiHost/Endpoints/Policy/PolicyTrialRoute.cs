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
internal sealed class PolicyTrialRoute(PolicyTrialRunner runner)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGroup("/api/v1/policy/trials")
            .RequireAuthorization(AccessPolicies.Admin)
            .Post("", Try, new RouteDoc("Simulate a policy against past runs and compare the results with the active policy")
            {
                Answer = typeof(PolicyTrialReport),
                Body = new("PolicyTrial", static body => Asked(body)),
                BodyExample = """{"data":"version: 1\n...","since":"2026-10-01T00:00:00Z"}""",
            });

    private static (string Data, DateTimeOffset? Since) Asked(JsonBody body) => (
        body.Text("data", "The policy to simulate, in YAML", PolicyData.MaxBytes, required: true) ?? "",
        body.Moment("since", "Include runs requested since this time (default: the last 90 days)"));

    private async Task Try(HttpContext context)
    {
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var (text, given) = Asked(body);
        var tried = body.HasErrors ? null : PolicyReview.Load(text, body, isTrial: true);
        if (!await body.IsGood(context)) return;
        var report = await runner.RunAsync(Caller.Of(context).Actor.Tenant, tried!, given, context.RequestAborted);
        await Answer.Json(context, StatusCodes.Status200OK, report);
    }
}
