using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ApiHost.Tests.Hosting;

public sealed class DevFileRenewalTests
{
    [Fact]
    public async Task HostThatRunsOverADay_WritesNewTokensBeforeTheOldOnesEnd()
    {
        var (time, written) = (new ManualTimeProvider(), 0);
        await using var renewal = DevFileRenewalTimer.Start(() => written++, time);
        for (var hour = 0; hour < 48; hour++) time.Advance(TimeSpan.FromHours(1));
        written.ShouldBeInRange(3, 4);
    }

    [Fact]
    public async Task FullDisk_IsTriedAgain()
    {
        var (time, tries) = (new ManualTimeProvider(), 0);
        await using var renewal = DevFileRenewalTimer.Start(() => _ = ++tries < 3 ? throw new IOException("full") : tries, time);
        time.Advance(TimeSpan.FromHours(13));
        tries.ShouldBe(3);
    }
}
