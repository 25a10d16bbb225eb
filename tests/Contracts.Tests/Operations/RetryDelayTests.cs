namespace Cavra.Actors.Operations;

public sealed class RetryDelayTests
{
    [Theory]
    [InlineData(1, 200)]
    [InlineData(2, 400)]
    [InlineData(7, 12_800)]
    [InlineData(8, 15_000)]
    [InlineData(int.MaxValue, 15_000)]
    public void CalculateBackoff_RepeatedFailures_DoublesUpToMaximum(int failures, int expectedMs) =>
        RetryDelay.CalculateBackoff(failures, TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(15))
            .ShouldBe(TimeSpan.FromMilliseconds(expectedMs));

    [Fact]
    public void CalculateBackoff_MaximumBelowInitialDelay_ReturnsMaximum() =>
        RetryDelay.CalculateBackoff(1, TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(1)).ShouldBe(TimeSpan.FromSeconds(1));

    [Fact]
    public void CalculateBackoff_ZeroInitialDelay_StaysZero() => RetryDelay.CalculateBackoff(int.MaxValue, 0, 60, multiplier: 2).ShouldBe(0);

    [Fact]
    public void CalculateBackoff_FractionalMultiplier_DoesNotRound() => RetryDelay.CalculateBackoff(3, 15, 60, multiplier: 1.5).ShouldBe(33.75);

    [Theory]
    [InlineData(0, 4)]
    [InlineData(0.5, 6)]
    [InlineData(1, 8)]
    public void ApplyJitter_AnySample_KeepsAtLeastHalfOfTheDelay(double sample, int expectedSeconds) =>
        RetryDelay.ApplyJitter(TimeSpan.FromSeconds(8), sample).ShouldBe(TimeSpan.FromSeconds(expectedSeconds));
}
