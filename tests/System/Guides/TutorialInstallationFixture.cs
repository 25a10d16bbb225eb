using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Guides;

/// <summary>The one instance on which a reader follows both the README and the tutorial.</summary>
public sealed class TutorialInstallationFixture : IAsyncLifetime
{
    internal RunningInstallation Installation { get; private set; } = null!;

    // rb-host-health needs the host access that `./cavra up` gives its worker.
    public async ValueTask InitializeAsync() =>
        Installation = await RunningInstallation.StartAsync(workerCount: 1, environment: null, "--host-access", "read");

    public ValueTask DisposeAsync() => Installation.DisposeAsync();
}
