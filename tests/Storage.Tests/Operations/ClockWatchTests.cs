using Cavra.Actors.Storage.Operations;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;

namespace Cavra.Actors.Storage.Tests.Operations;

public sealed class ClockWatchTests
{
    private readonly DateTimeOffset _today = DateTimeOffset.UtcNow;

    [Theory]
    [InlineData(new double[] { -2, 0 }, true)]
    [InlineData(new double[] { 0, 365 }, false)]
    [InlineData(new double[] { 0, 365, 365.1 }, false)]
    [InlineData(new double[] { 0, 365, 0.1 }, true)]
    [InlineData(new double[] { -30, -4, -2 }, false)]
    [InlineData(new double[] { -30, -4, -2, 0 }, true)]
    // The database still has the right time.
    [InlineData(new double[] { 0, 365, 367, 369 }, false)]
    public async Task Observe_ServerStartsOnTheseDays_TrustsOnlyATimeThatHasLasted(double[] days, bool isTrusted)
    {
        await using var storage = await TestStorage.OpenAsync();
        ClockWatch? watch = null;

        foreach (var day in days)
        {
            watch = new(storage.Stores.Database, new ManualTimeProvider(_today.AddDays(day)));
            await watch.ObserveAsync(TestContext.Current.CancellationToken);
        }

        (watch!.IsTrusted, watch.Jump is null).ShouldBe((isTrusted, isTrusted));
    }
}
