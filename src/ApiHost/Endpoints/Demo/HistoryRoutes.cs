using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.SampleData;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Demo;

/// <summary>
/// Handles <c>/api/v1/demo/history</c>, which generates and deletes sample sessions for trying out the product. Available only on a
/// development instance.
/// </summary>
internal sealed class HistoryRoutes(MadeUpHistory history, IMadeUpRuns runs, ApiSettings settings) : IDisposable
{
    private const int MostDays = 365;
    private const int MostRuns = 20_000;
    private readonly SemaphoreSlim _one = new(1);

    /// <inheritdoc/>
    public void Dispose() => _one.Dispose();

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/demo/history").RequireAuthorization(AccessPolicies.Admin);
        group.Post("", Write, new RouteDoc("Generate sample data on a development instance. This replaces any existing sample data")
        {
            Body = new("MadeUpHistory", static body => Asked(body)),
            BodyExample = """{"days":90,"runs":1200,"seed":1}""",
            AnswerExample = """{"runs":1200,"left":[]}""",
        });
        group.Delete("", Remove, new RouteDoc("Delete the sample data") { AnswerExample = """{"runs":1200}""" });
    }

    private static (int Days, int Runs, int Seed) Asked(JsonBody body) => (
        body.Integer("days", "Number of days of history to generate (default: 90)", 1, MostDays) ?? 90,
        body.Integer("runs", "Number of runs to generate (default: 1200)", 1, MostRuns) ?? 1200,
        body.Integer("seed", "Random seed. Different seeds generate different data (default: 1)", 0, int.MaxValue) ?? 1);

    private async Task Write(HttpContext context)
    {
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var (days, count, seed) = Asked(body);
        if (!await body.IsGood(context) || !await IsPossible(context)) return;
        await Alone(context, async () =>
        {
            await runs.Remove(context.RequestAborted);
            var (written, left) = await history.Write(seed, days, count, context.RequestAborted);
            await Answer.Json(context, StatusCodes.Status200OK, json =>
            {
                json.WriteStartObject();
                json.WriteNumber("runs", written);
                json.WriteStartArray("left");
                foreach (var reason in left) json.WriteStringValue(reason);
                json.WriteEndArray();
                json.WriteEndObject();
            });
        });
    }

    private async Task Remove(HttpContext context)
    {
        if (!await IsPossible(context)) return;
        await Alone(context, async () =>
        {
            var removed = await runs.Remove(context.RequestAborted);
            await Answer.Json(context, StatusCodes.Status200OK, json =>
            {
                json.WriteStartObject();
                json.WriteNumber("runs", removed);
                json.WriteEndObject();
            });
        });
    }

    private async Task Alone(HttpContext context, Func<Task> work)
    {
        await _one.WaitAsync(context.RequestAborted);
        try
        {
            await work();
        }
        finally
        {
            _one.Release();
        }
    }

    private async ValueTask<bool> IsPossible(HttpContext context)
    {
        // Sample data belongs to the same tenant as the development identities.
        if (settings.IsDevelopment && Caller.Of(context).Actor.Tenant == MadeUpHistory.Tenant) return true;
        await ProblemAnswer.Write(context, ApiError.NotFound, "Sample data is available only in the demo tenant of a development instance.");
        return false;
    }
}
