using Cavra.Actors.SystemTests.Faults;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Sessions;

/// <summary>Shares one installation among tests that use default settings and leave the server, database and worker running.</summary>
[CollectionDefinition(Name)]
public sealed class DefaultInstallationCollection : ICollectionFixture<DefaultInstallationFixture>
{
    internal const string Name = "usual settings";
}

/// <summary>A server and worker <c>local-1</c> with default settings. Worker <c>local-2</c> is allowed but not started.</summary>
public sealed class DefaultInstallationFixture : IAsyncLifetime
{
    internal RunningInstallation Processes { get; private set; } = null!;

    internal RetryingSessionClient Client { get; private set; } = null!;

    /// <summary>The directory in which steps write marker files.</summary>
    internal string MarkerDirectory { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        Processes = await RunningInstallation.StartAsync(Directory.CreateTempSubdirectory("cavra-").FullName, workerCount: 2, startedWorkerCount: 1);
        Client = new RetryingSessionClient(Processes);
        MarkerDirectory = FaultInstallationFixture.CreateMarkerDirectory(Processes);

        var poller = new Poller(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(100));
        await poller.ReadUntilAsync(() => Client.GetWorkerAsync("local-1"), worker => worker["transport"] is not null);
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await Processes.DisposeAsync();
    }
}
