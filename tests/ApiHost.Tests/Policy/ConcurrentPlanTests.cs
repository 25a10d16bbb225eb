using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Grains.Runbooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Policy;

[Collection(ApiCollection.Name)]
public sealed class ConcurrentPlanTests(ApiFixture api)
{
    [Fact]
    public async Task PlanSession_SlowPlanPending_DoesNotBlockCatalog()
    {
        var tenant = api.CreateTenant();
        var (services, tenantId) = (tenant.Host.Api.Services, new TenantId(tenant.Name));
        var catalog = services.GetRequiredService<IGrainFactory>().GetGrain<IRunbookCatalog>(tenant.Name);
        var cachedRequest = new PlanRequest
        {
            Actor = new Actor { Subject = "otto", Tenant = tenantId, Roles = ["operator"] },
            TicketId = "INC-1",
            RunbookId = await tenant.SaveHarmlessRunbookAsync(),
            EnvironmentProfile = EnvironmentProfile.DevFlex,
        };
        var slowRequest = cachedRequest with { RunbookId = await tenant.SaveGatedRunbookAsync() };
        await catalog.PlanSessionAsync(cachedRequest);
        using var release = new ManualResetEventSlim();
        var threads = services.GetRequiredService<IPlanThreads>();
        var blockingTasks = Enumerable.Range(0, Silo.Runbooks.PlanThreadScheduler.MaxThreadsPerTenant)
            .Select(_ => threads.RunAsync(tenantId, () => release.Wait(TestApiServer.WaitTimeout))).ToList();

        var pendingPlan = catalog.PlanSessionAsync(slowRequest);
        try
        {
            (await catalog.PlanSessionAsync(cachedRequest)).Plan.ShouldNotBeNull();
            await tenant.SaveRunbookAsync("rb-other", "  - {name: Look, command: [df]}\n");
            pendingPlan.IsCompleted.ShouldBeFalse();
        }
        finally
        {
            release.Set();
            await Task.WhenAll(blockingTasks);
        }

        (await pendingPlan).Plan.ShouldNotBeNull();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task PlanSession_CallerHasGone_Stops(bool usesCatalog)
    {
        var tenant = api.CreateTenant();
        var (services, tenantId) = (tenant.Host.Api.Services, new TenantId(tenant.Name));
        var grains = services.GetRequiredService<IGrainFactory>();
        var request = new PlanRequest
        {
            Actor = new Actor { Subject = "otto", Tenant = tenantId, Roles = ["operator"] },
            TicketId = "INC-1",
            Command = new("uptime"),
            EnvironmentProfile = EnvironmentProfile.DevFlex,
        };
        using var release = new ManualResetEventSlim();
        using var caller = new CancellationTokenSource();
        var threads = services.GetRequiredService<IPlanThreads>();
        var blockingTasks = Enumerable.Range(0, Silo.Runbooks.PlanThreadScheduler.MaxThreadsPerTenant)
            .Select(_ => threads.RunAsync(tenantId, () => release.Wait(TestApiServer.WaitTimeout))).ToList();
        try
        {
            var pending = usesCatalog
                ? grains.GetGrain<IRunbookCatalog>(tenant.Name).PlanSessionAsync(request, caller.Token)
                : grains.GetGrain<ISessionPlanner>(tenant.Name).PlanSessionAsync(request, caller.Token);
            await tenant.SaveHarmlessRunbookAsync();
            await caller.CancelAsync();

            await Should.ThrowAsync<OperationCanceledException>(pending);
        }
        finally
        {
            release.Set();
            await Task.WhenAll(blockingTasks);
        }
    }
}
