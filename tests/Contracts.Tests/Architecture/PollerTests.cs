using Cavra.Actors.Testing;

namespace Cavra.Actors.Contracts.Architecture;

/// <summary>Tests the polling helper that all test projects share.</summary>
public sealed class PollerTests
{
    private static readonly TimeSpan ShortTimeout = TimeSpan.FromMilliseconds(20);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task ReadUntil_ConditionBecomesTrue_ReturnsFirstMatchingValue(int intervalMilliseconds)
    {
        var reads = 0;
        var poller = new Poller(TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(intervalMilliseconds));

        (await poller.ReadUntilAsync(() => Task.FromResult(++reads), count => count >= 3)).ShouldBe(3);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task ReadUntil_Timeout_ReportsConditionLastValueAndState(int intervalMilliseconds)
    {
        var poller = new Poller(ShortTimeout, TimeSpan.FromMilliseconds(intervalMilliseconds)) { DescribeState = () => "log tail" };

        var error = await Assert.ThrowsAsync<TimeoutException>(() => poller.ReadUntilAsync(() => Task.FromResult(1), count => count == 2));

        error.Message.ShouldEndWith("while waiting for: count => count == 2\nLast value: 1\nlog tail");
    }

    [Fact]
    public async Task Until_CheckNeverCompletes_TimesOut()
    {
        var poller = new Poller(ShortTimeout, TimeSpan.Zero);

        var error = await Assert.ThrowsAsync<TimeoutException>(() => poller.UntilAsync(() => new TaskCompletionSource<bool>().Task, "a reply"));

        error.Message.ShouldEndWith("while waiting for: a reply");
    }

    // The exempt worker stand-in uses its timer to send heartbeats and reconnect, not to wait for a condition.
    [Fact]
    public void TestCode_OutsidePoller_HasNoPollingTimers() =>
        SourceTree.FindOccurrences(
            SourceTree.ListFiles("tests").Where(file => Path.GetFileName(file) is not ("Poller.cs" or "PollerTests.cs" or "StepHoldingWorkerStandIn.cs")),
            "new PeriodicTimer(").ShouldBeEmpty();
}
