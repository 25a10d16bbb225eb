namespace Cavra.Actors.Cluster;

/// <summary>A cluster shared by the tests of one class. These tests must not kill a silo or move the clock.</summary>
public sealed class SharedCluster : IAsyncLifetime
{
    internal WholeCluster Cluster { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Cluster = await WholeCluster.StartAsync();

    public ValueTask DisposeAsync() => Cluster?.DisposeAsync() ?? ValueTask.CompletedTask;
}
