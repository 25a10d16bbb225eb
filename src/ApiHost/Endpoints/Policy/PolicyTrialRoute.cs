using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Trials;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

/// <summary><c>POST /api/v1/policy/trials</c>: what a policy file would have said of past runs. Nothing is stored and nothing changes.</summary>
internal sealed class PolicyTrialRoute(IPastRuns runs, PolicyDataSource policy, TimeProvider time) : IDisposable
{
    private const int MostRuns = 200_000;
    private const int PageSize = 1_000;

    // An eighth of the time, so that live runs notice little; on a busy machine more, for 100,000 runs are to take a minute at most.
    private const int Rest = 7;
    private static readonly TimeSpan PageTime = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Usual = TimeSpan.FromDays(90);

    // It works on one processor for seconds; live runs need the others.
    private readonly SemaphoreSlim _one = new(1);

    /// <inheritdoc/>
    public void Dispose() => _one.Dispose();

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
        var since = given ?? time.GetUtcNow() - Usual;
        await _one.WaitAsync(context.RequestAborted);
        try
        {
            await Answer.Json(context, StatusCodes.Status200OK, await Judge(Caller.Of(context).Actor.Tenant, tried!, since, context.RequestAborted));
        }
        finally
        {
            _one.Release();
        }
    }

    private async Task<PolicyTrialReport> Judge(TenantId tenant, PolicyData tried, DateTimeOffset since, CancellationToken cancellationToken)
    {
        var trial = new PolicyTrial(policy.Of(tenant), tried);
        var (last, judged) = (new SessionId(0), 0);
        while (judged < MostRuns && !trial.IsTruncated)
        {
            var began = time.GetTimestamp();
            var page = await runs.Page(tenant, since, last, PageSize, cancellationToken);
            var plans = await runs.Plans(tenant, [.. page.Select(r => r.PlanDigest).Distinct(StringComparer.Ordinal)], cancellationToken);
            await Task.Run(
                () =>
                {
                    foreach (var run in page)
                    {
                        cancellationToken.ThrowIfCancellationRequested();
                        trial.Add(run, plans[run.PlanDigest]);
                    }
                },
                cancellationToken);
            judged += page.Length;
            if (page.Length < PageSize) return trial.Report(since, isComplete: true);
            last = page[^1].SessionId;
            await Task.Delay(Pause(time.GetElapsedTime(began)), time, cancellationToken);
        }

        return trial.Report(since, isComplete: false);
    }

    private static TimeSpan Pause(TimeSpan worked)
    {
        var left = PageTime - worked;
        return left <= TimeSpan.Zero ? TimeSpan.Zero : worked * Rest < left ? worked * Rest : left;
    }
}
