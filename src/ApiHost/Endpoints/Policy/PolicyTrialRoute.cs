using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

/// <summary><c>POST /api/v1/policy/trials</c>: what a policy file would have said of past runs. Nothing is stored and nothing changes.</summary>
internal sealed class PolicyTrialRoute(PolicyTrialRunner runner)
{
    /// <summary>Maps the route.</summary>
    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGroup("/api/v1/policy/trials")
            .WithMetadata(Access.Admin)
            .Post("", Try, new RouteDoc("Judge past runs by a policy file and by the one in force, and say what would be different")
            {
                Answer = typeof(PolicyTrialReport),
                Body = new("PolicyTrial", static body => Asked(body)),
                BodyExample = """{"data":"version: 1\n...","since":"2026-10-01T00:00:00Z"}""",
            });

    private static (string Data, DateTimeOffset? Since) Asked(JsonBody body) => (
        body.Text("data", "The policy file's text", PolicyData.MaxBytes, required: true) ?? "",
        body.Moment("since", "Runs requested since then; those of 90 days when absent"));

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
