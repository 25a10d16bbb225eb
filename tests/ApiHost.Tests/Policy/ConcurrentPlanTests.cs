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
    public async Task PlanIsPending_CatalogStillPlansAndStoresOtherRunbooks()
    {
        var tenant = api.NewTenant();
        var (services, id) = (tenant.Host.Api.Services, new TenantId(tenant.Name));
        var catalog = services.GetRequiredService<IGrainFactory>().GetGrain<IRunbookCatalog>(tenant.Name);
        var cached = new PlanRequest
        {
            Actor = new Actor { Subject = "otto", Tenant = id, Roles = ["operator"] },
            TicketId = "INC-1",
            RunbookId = await tenant.HarmlessRunbook(),
            EnvironmentProfile = EnvironmentProfile.DevFlex,
        };
        var slow = cached with { RunbookId = await tenant.GatedRunbook() };
        await catalog.PlanSessionAsync(cached);
        using var release = new ManualResetEventSlim();
        var threads = services.GetRequiredService<IPlanThreads>();
        var busy = Enumerable.Range(0, Silo.Runbooks.PlanThreadScheduler.MaxThreadsPerTenant)
            .Select(_ => threads.RunAsync(id, () => release.Wait(TestHost.Patience))).ToList();

        var pending = catalog.PlanSessionAsync(slow);
        try
        {
            (await catalog.PlanSessionAsync(cached)).Plan.ShouldNotBeNull();
            await tenant.Runbook("rb-other", "  - {name: Look, command: [df]}\n");
            pending.IsCompleted.ShouldBeFalse();
        }
        finally
        {
            release.Set();
            await Task.WhenAll(busy);
        }

        (await pending).Plan.ShouldNotBeNull();
    }
}
