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
internal sealed class SampleDataEndpoints(SampleDataGenerator generator, ISampleSessionRemover sampleSessions, ApiSettings settings) : IDisposable
{
    private const int MaxDays = 365;
    private const int MaxSessions = 20_000;
    private readonly SemaphoreSlim _semaphore = new(1);

    /// <inheritdoc/>
    public void Dispose() => _semaphore.Dispose();

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/demo/history").RequireAuthorization(AccessPolicies.Admin);
        group.MapTypedPost("", GenerateSampleDataAsync,
            new RouteDoc("Generate sample data on a development instance. This replaces any existing sample data")
            {
                Body = new("MadeUpHistory", static body => ReadGenerationOptions(body)),
                BodyExample = """{"days":90,"runs":1200,"seed":1}""",
                ResponseExample = """{"runs":1200,"left":[]}""",
            });
        group.MapTypedDelete("", DeleteSampleDataAsync, new RouteDoc("Delete the sample data") { ResponseExample = """{"runs":1200}""" });
    }

    private static (int Days, int Runs, int Seed) ReadGenerationOptions(JsonBody body) => (
        body.ReadInt32("days", "Number of days of history to generate (default: 90)", 1, MaxDays) ?? 90,
        body.ReadInt32("runs", "Number of runs to generate (default: 1200)", 1, MaxSessions) ?? 1200,
        body.ReadInt32("seed", "Random seed. Different seeds generate different data (default: 1)", 0, int.MaxValue) ?? 1);

    private async Task<ApiResult<SampleDataAnswer>> GenerateSampleDataAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return ApiResult<SampleDataAnswer>.ProblemWritten;
        var (days, sessionCount, seed) = ReadGenerationOptions(body);
        if (!await body.ValidateOrWriteProblemAsync(context) || !await RequireDemoTenantAsync(context))
            return ApiResult<SampleDataAnswer>.ProblemWritten;
        return await RunExclusivelyAsync(context, async () =>
        {
            await sampleSessions.RemoveAllAsync(context.RequestAborted);
            var (written, skipReasons) = await generator.GenerateHistoryAsync(seed, days, sessionCount, context.RequestAborted);
            return new SampleDataAnswer(written, [.. skipReasons]);
        });
    }

    private async Task<ApiResult<DeletedSampleData>> DeleteSampleDataAsync(HttpContext context)
    {
        if (!await RequireDemoTenantAsync(context)) return ApiResult<DeletedSampleData>.ProblemWritten;
        return await RunExclusivelyAsync(context, async () => new DeletedSampleData(await sampleSessions.RemoveAllAsync(context.RequestAborted)));
    }

    private async Task<T> RunExclusivelyAsync<T>(HttpContext context, Func<Task<T>> action)
    {
        await _semaphore.WaitAsync(context.RequestAborted);
        try
        {
            return await action();
        }
        finally
        {
            _semaphore.Release();
        }
    }

    private async ValueTask<bool> RequireDemoTenantAsync(HttpContext context)
    {
        // Sample data belongs to the same tenant as the development identities.
        if (settings.IsDevelopment && AuthenticatedCaller.FromContext(context).Actor.Tenant == SampleDataGenerator.Tenant) return true;
        await ProblemResponseWriter.WriteAsync(
            context, ApiError.NotFound, "Sample data is available only in the demo tenant of a development instance.");
        return false;
    }
}

/// <summary>The number of sample runs that were generated, and the reasons why others were left out.</summary>
internal sealed record SampleDataAnswer(long Runs, ImmutableArray<string> Left);

/// <summary>The number of sample runs that were deleted.</summary>
internal sealed record DeletedSampleData(long Runs);
