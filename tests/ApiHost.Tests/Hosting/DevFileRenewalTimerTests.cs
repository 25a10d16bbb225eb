using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ApiHost.Tests.Hosting;

public sealed class DevFileRenewalTimerTests
{
    [Fact]
    public async Task Renewal_ServerRunsForDays_WritesTokensBeforeTheyExpire()
    {
        var (time, written) = (new ManualTimeProvider(), 0);
        await using var renewal = DevFileRenewalTimer.Start(() => written++, time);
        for (var hour = 0; hour < 48; hour++) time.Advance(TimeSpan.FromHours(1));
        written.ShouldBeInRange(3, 4);
    }

    [Fact]
    public async Task Renewal_WriteFails_Retries()
    {
        var (time, attempts) = (new ManualTimeProvider(), 0);
        await using var renewal = DevFileRenewalTimer.Start(() => _ = ++attempts < 3 ? throw new IOException("full") : attempts, time);
        time.Advance(TimeSpan.FromHours(13));
        attempts.ShouldBe(3);
    }
}
