using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.SampleData;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Demo;

/// <summary>
/// Handles <c>/api/v1/demo/history</c>, which generates and deletes sample sessions for trying out the product. Available only on a
/// development instance.
/// </summary>
internal sealed class SampleDataEndpoints(SampleDataGenerator generator, ISampleSessionRemover sampleSessions, ApiSettings settings) : IDisposable
{
    private static readonly Refusal Unavailable =
        Refusal.Create(ApiError.NotFound, "Sample data is available only in the demo tenant of a development instance.");

    private readonly SemaphoreSlim _semaphore = new(1);

    /// <inheritdoc/>
    public void Dispose() => _semaphore.Dispose();

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/demo/history").RequireAuthorization(AccessPolicies.Admin);
        group.MapPost("", GenerateAsync)
            .WithSummary("Generate sample data on a development instance. This replaces any existing sample data")
            .WithRequestExample("""{"days":90,"runs":1200,"seed":1}""").WithResponseExample("""{"runs":1200,"left":[]}""");
        group.MapDelete("", DeleteAsync).WithSummary("Delete the sample data").WithResponseExample("""{"runs":1200}""");
    }

    private async Task<ApiResult<SampleDataAnswer>> GenerateAsync(SampleDataRequest request, ApiCaller caller, CancellationToken token)
    {
        if (!IsDemoTenant(caller)) return Unavailable;
        return await RunExclusivelyAsync(async () =>
        {
            await sampleSessions.RemoveAllAsync(token);
            var (written, skipReasons) = await generator.GenerateHistoryAsync(request.Seed, request.Days, request.Runs, token);
            return new SampleDataAnswer(written, [.. skipReasons]);
        }, token);
    }

    private async Task<ApiResult<DeletedSampleData>> DeleteAsync(ApiCaller caller, CancellationToken token)
    {
        if (!IsDemoTenant(caller)) return Unavailable;
        return await RunExclusivelyAsync(async () => new DeletedSampleData(await sampleSessions.RemoveAllAsync(token)), token);
    }

    private async Task<T> RunExclusivelyAsync<T>(Func<Task<T>> action, CancellationToken token)
    {
        await _semaphore.WaitAsync(token);
        try
        {
            return await action();
        }
        finally
        {
            _semaphore.Release();
        }
    }

    // Sample data belongs to the same tenant as the development identities.
    private bool IsDemoTenant(ApiCaller caller) => settings.IsDevelopment && caller.Tenant == SampleDataGenerator.Tenant;
}

[SchemaName("MadeUpHistory")]
internal sealed record SampleDataRequest : IApiRequest
{
    [Range(1, 365), Description("Number of days of history to generate (default: 90)")]
    public int Days { get; init; } = 90;

    [Range(1, 20_000), Description("Number of runs to generate (default: 1200)")]
    public int Runs { get; init; } = 1200;

    [Range(0, int.MaxValue), Description("Random seed. Different seeds generate different data (default: 1)")]
    public int Seed { get; init; } = 1;
}

/// <summary>The number of sample runs that were generated, and the reasons why others were left out.</summary>
internal sealed record SampleDataAnswer(long Runs, ImmutableArray<string> Left);

/// <summary>The number of sample runs that were deleted.</summary>
internal sealed record DeletedSampleData(long Runs);
