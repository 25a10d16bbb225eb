using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ApiHost.Tests.Hosting;

[Trait("Tier", "Slow")]
public sealed class ServerRestartTests
{
    /// <summary>
    /// A reactivated session gives its worker a limited time to reconnect. That time must not start before the server listens.
    /// </summary>
    [Fact]
    public async Task B04_Startup_Recovery_RunsAfterServerListens()
    {
        await using var host = await TestApiServer.StartAsync();
        var poller = new Poller(TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(50));
        var log = await poller.ReadUntilAsync(() => ReadLogAsync(host), text => text.Contains("Recovery: reactivated", StringComparison.Ordinal));
        log.IndexOf("The API is listening on", StringComparison.Ordinal)
            .ShouldBeInRange(0, log.IndexOf("Recovery: reactivated", StringComparison.Ordinal));
    }

    private static async Task<string> ReadLogAsync(TestApiServer host)
    {
        await using var file = new FileStream(Path.Combine(host.Data.LogsDirectory, "api.log"), FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        using var reader = new StreamReader(file);
        return await reader.ReadToEndAsync();
    }
}
