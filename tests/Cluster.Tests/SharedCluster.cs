namespace Cavra.Actors.Cluster;

/// <summary>One cluster for the tests of a class that kill no silo and do not move the clock.</summary>
public sealed class SharedCluster : IAsyncLifetime
{
    internal WholeCluster Cluster { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Cluster = await WholeCluster.StartAsync();

    public ValueTask DisposeAsync() => Cluster?.DisposeAsync() ?? ValueTask.CompletedTask;
}
