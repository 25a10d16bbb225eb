using System.Reflection;
using System.Runtime.CompilerServices;
using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Tests;

public sealed class StoreLifetimeTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    /// <summary>A grain's services are disposed when it deactivates. Disposing a shared store would break it for the whole process.</summary>
    [Fact]
    public void PostgresStorage_ExposedStores_AreNotDisposable()
    {
        var stores = typeof(PostgresStorage).GetProperties(BindingFlags.Public | BindingFlags.Instance);

        stores.ShouldNotBeEmpty();
        stores.Where(p => p.GetValue(fixture.Storage) is IDisposable or IAsyncDisposable).Select(p => p.Name).ShouldBeEmpty();
    }

    [Fact]
    public void StorageConnections_NoLongerReferenced_AreCollectedWhileTheirThreadLives()
    {
        var connections = CreateUnopenedConnections();

        GC.Collect();

        connections.IsAlive.ShouldBeFalse();
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference CreateUnopenedConnections() => new(new StorageConnections(_ => ("Host=database.invalid", false), new()));
}
