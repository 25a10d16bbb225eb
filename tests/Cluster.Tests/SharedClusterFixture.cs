namespace Cavra.Actors.Cluster;

/// <summary>A cluster shared by the tests of one class. These tests must not kill a silo or move the clock.</summary>
public sealed class SharedClusterFixture : IAsyncLifetime
{
    internal ClusterTestHarness Cluster { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Cluster = await ClusterTestHarness.StartAsync();

    public ValueTask DisposeAsync() => Cluster?.DisposeAsync() ?? ValueTask.CompletedTask;
}
