using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Cluster;

/// <summary>A cluster shared by the tests of one class. These tests must not kill a silo or move the clock.</summary>
public sealed class SharedClusterFixture : IAsyncLifetime
{
    internal ClusterTestHarness Cluster { get; private set; } = null!;

    internal GrainCallHolder Calls { get; } = new();

    public async ValueTask InitializeAsync() =>
        Cluster = await ClusterTestHarness.StartAsync(new() { ConfigureSilo = services => services.AddSingleton<IOutgoingGrainCallFilter>(Calls) });

    public ValueTask DisposeAsync() => Cluster?.DisposeAsync() ?? ValueTask.CompletedTask;
}
