using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ApiHost.Tests.Hosting;

[Trait("Tier", "Slow")]
public sealed class RestartTests
{
    /// <summary>
    /// A reactivated session gives its worker a limited time to reconnect. That time must not start before the server listens.
    /// </summary>
    [Fact]
    public async Task B04_StartedHost_ListensBeforeItWakesWhatLived()
    {
        await using var host = await TestHost.Start();
        var poller = new Poller(TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(50));
        var log = await poller.ReadUntilAsync(() => ReadLog(host), text => text.Contains("Recovery: reactivated", StringComparison.Ordinal));
        log.IndexOf("The API is listening on", StringComparison.Ordinal)
            .ShouldBeInRange(0, log.IndexOf("Recovery: reactivated", StringComparison.Ordinal));
    }

    private static async Task<string> ReadLog(TestHost host)
    {
        await using var file = new FileStream(Path.Combine(host.Data.LogsDirectory, "api.log"), FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        using var reader = new StreamReader(file);
        return await reader.ReadToEndAsync();
    }
}
