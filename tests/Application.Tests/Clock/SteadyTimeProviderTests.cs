using Cavra.Actors.Application.Clock;
using FsCheck;
using FsCheck.Fluent;

namespace Cavra.Actors.Application.Tests.Clock;

/// <summary>Hazard B03: deadlines are measured in elapsed time, regardless of changes to the wall clock.</summary>
public class SteadyTimeProviderTests
{
    /// <summary>
    /// Generates what happens between clock reads: a monotonic delay (0 to 100 s) and a wall clock jump (up to an hour in either
    /// direction).
    /// </summary>
    private static readonly Gen<(int Wait, int StepMs)[]> ClockHistories =
        (from longWait in Gen.Choose(0, 3)
         from wait in Gen.Choose(0, longWait == 0 ? 100_000 : 20)
         from kind in Gen.Choose(0, 4)
         from step in Gen.Choose(-1000, 1000)
         select (wait, kind switch { 0 => step * 3600, 1 => step, _ => 0 })).ArrayOf(40);

    [Fact]
    public void GetUtcNow_AnyWallClockJumps_IsMonotonicWithinSlewRate() =>
        Prop.ForAll(ClockHistories.ToArbitrary(), history =>
        {
            var wallClock = new AdjustableWallClock();
            var steady = new SteadyTimeProvider(wallClock);
            var (start, previous) = (steady.GetUtcNow(), steady.GetUtcNow());
            foreach (var (wait, step) in history)
            {
                wallClock.Offset += TimeSpan.FromMilliseconds(step);
                wallClock.Monotonic.Advance(TimeSpan.FromMilliseconds(wait));
                var now = steady.GetUtcNow();
                var allowed = TimeSpan.FromMilliseconds(wait) * SteadyTimeProvider.MaxSlewRate;
                (now - previous - TimeSpan.FromMilliseconds(wait)).Duration().ShouldBeLessThanOrEqualTo(allowed + TimeSpan.FromTicks(1));
                now.ShouldBeGreaterThanOrEqualTo(previous);
                previous = now;
            }

            var elapsed = wallClock.Monotonic.GetUtcNow() - wallClock.Monotonic.Start;
            (previous - start - elapsed).Duration()
                .ShouldBeLessThanOrEqualTo((elapsed * SteadyTimeProvider.MaxSlewRate) + TimeSpan.FromTicks(history.Length));
        }).QuickCheckThrowOnFailure();

    [Fact]
    public void GetUtcNow_JumpsStop_ConvergesToWallClock() =>
        Prop.ForAll(ClockHistories.ToArbitrary(), history =>
        {
            var wallClock = new AdjustableWallClock();
            var steady = new SteadyTimeProvider(wallClock);
            foreach (var (wait, step) in history)
            {
                wallClock.Offset += TimeSpan.FromMilliseconds(step);
                wallClock.Monotonic.Advance(TimeSpan.FromMilliseconds(wait));
                steady.GetUtcNow();
            }

            wallClock.Monotonic.Advance(TimeSpan.FromSeconds(1));
            steady.GetUtcNow();
            wallClock.Monotonic.Advance((steady.WallClockOffset.Duration() / SteadyTimeProvider.MaxSlewRate) + TimeSpan.FromSeconds(1));
            steady.GetUtcNow();
            steady.WallClockOffset.ShouldBe(TimeSpan.Zero);
        }).QuickCheckThrowOnFailure();

    [Theory]
    [InlineData(3600)]
    [InlineData(-3600)]
    [InlineData(1.5)]
    public void GetUtcNow_WallClockJump_ReportsJumpSizeOnce(double seconds)
    {
        var (wallClock, reportedJumps) = (new AdjustableWallClock(), new List<TimeSpan>());
        var steady = new SteadyTimeProvider(wallClock, reportedJumps.Add);
        wallClock.Offset = TimeSpan.FromSeconds(seconds);
        for (var i = 0; i < 100; i++)
        {
            wallClock.Monotonic.Advance(TimeSpan.FromSeconds(1));
            steady.GetUtcNow();
        }

        reportedJumps.ShouldBe([TimeSpan.FromSeconds(seconds)]);
        steady.JumpCount.ShouldBe(1);
    }

    [Fact]
    public void GetUtcNow_NtpDrift_FollowsWithoutCountingJump()
    {
        var wallClock = new AdjustableWallClock();
        var steady = new SteadyTimeProvider(wallClock);
        for (var i = 0; i < 10_000; i++)
        {
            wallClock.Monotonic.Advance(TimeSpan.FromSeconds(1));
            wallClock.Offset += TimeSpan.FromMicroseconds(500);
            steady.GetUtcNow();
            steady.WallClockOffset.Duration().ShouldBeLessThan(TimeSpan.FromMilliseconds(2));
        }

        steady.JumpCount.ShouldBe(0);
    }

    [Fact]
    public void GetUtcNow_VeryFrequentReads_StillSlews()
    {
        var wallClock = new AdjustableWallClock();
        var steady = new SteadyTimeProvider(wallClock);
        wallClock.Offset = TimeSpan.FromMilliseconds(500);
        for (var i = 0; i < 1_000_000; i++)
        {
            wallClock.Monotonic.Advance(TimeSpan.FromMicroseconds(1));
            steady.GetUtcNow();
        }

        steady.WallClockOffset.TotalMilliseconds.ShouldBe(490, 0.2);
    }
}
