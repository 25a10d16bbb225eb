using Cavra.Actors.Domain.Tests.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Testing.Postgres;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Grains.Hosting;

/// <summary>Checks against real PostgreSQL that grain state survives a process crash.</summary>
public sealed class RestartOnPostgresTests : IAsyncLifetime
{
    private static readonly Actor Admin = new() { Subject = "ada", Tenant = new("demo"), Roles = ["admin"] };
    private TestStorage _storage = null!;
    private GrainTestHost _host = null!;

    public async ValueTask InitializeAsync()
    {
        _storage = await TestStorage.OpenAsync();
        _host = await GrainTestHost.StartAsync(storage: _storage.Stores);
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        await _storage.DisposeAsync();
    }

    [Fact]
    public async Task DrainedWorker_AfterRestart_KeepsStateAndIdentity()
    {
        var worker = _host.GetWorker("worker-a");
        await worker.RegisterWorkerAsync(WorkerTestData.CreateRegistration() with { Tenants = [new("demo")] });
        await worker.DrainAsync(Admin, "maintenance");

        await _host.RestartAsync();

        var view = (await _host.GetWorker("worker-a").GetWorkerViewAsync())!;
        (view.State, view.Reason, view.MaxConcurrency).ShouldBe((WorkerState.Draining, "maintenance", 2));
        view.Tenants.ShouldBe([new TenantId("demo")]);
        (await _host.GetWorker("worker-a").RegisterWorkerAsync(WorkerTestData.CreateRegistration("key-2"))).Refusal!.Code.ShouldBe("worker_mismatch");
        (await _host.Directory.ListWorkersAsync()).ShouldHaveSingleItem().WorkerId.Value.ShouldBe("worker-a");
    }

    [Fact]
    public async Task OfflineWorker_AfterRestart_KeepsLastUnhealthyTime()
    {
        await _host.GetWorker("worker-a").RegisterWorkerAsync(WorkerTestData.CreateRegistration());
        _host.Time.Advance(TimeSpan.FromSeconds(45));
        (await _host.GetWorker("worker-a").GetWorkerViewAsync())!.State.ShouldBe(WorkerState.Offline);
        await GrainTestHost.Poller.UntilAsync(
            async () => (await _storage.Stores.Workers.LoadWorkerAsync(new WorkerId("worker-a")))!.LastUnhealthyAt is not null);

        await _host.RestartAsync();

        var view = (await _host.GetWorker("worker-a").GetWorkerViewAsync())!;
        (view.State, view.LastBadAt).ShouldBe((WorkerState.Offline, _host.Time.GetUtcNow()));
    }

    [Fact]
    public async Task FeatureFlag_AfterRestart_KeepsValue()
    {
        var flags = _host.Host.GetGrain<IFeatureFlags>("all");
        await flags.SetFlagAsync(Admin, FeatureFlagNames.WorkerOrchestration, enabled: false, global: false, "test", null);

        await _host.RestartAsync();

        flags = _host.Host.GetGrain<IFeatureFlags>("all");
        (await flags.IsEnabledAsync(FeatureFlagNames.WorkerOrchestration, new("demo"))).ShouldBeFalse();
        (await flags.IsEnabledAsync(FeatureFlagNames.WorkerOrchestration, new("other"))).ShouldBeTrue();
    }
}
