using Cavra.Actors.Application.Clock;
using FsCheck;
using FsCheck.Fluent;

namespace Cavra.Actors.Grains.Clock;

/// <summary>Hazard B03: deadlines are measured in elapsed time, regardless of changes to the wall clock.</summary>
public class SteadyTimeProviderTests
{
    /// <summary>
    /// Generates what happens between clock reads: a monotonic delay (0 to 100 s) and a wall clock jump (up to an hour in either
    /// direction).
    /// </summary>
    private static readonly Gen<(int Wait, int StepMs)[]> Histories =
        (from longWait in Gen.Choose(0, 3)
         from wait in Gen.Choose(0, longWait == 0 ? 100_000 : 20)
         from kind in Gen.Choose(0, 4)
         from step in Gen.Choose(-1000, 1000)
         select (wait, kind switch { 0 => step * 3600, 1 => step, _ => 0 })).ArrayOf(40);

    [Fact]
    public void AnySteps_NeverBackwards_AndNeverFasterOrSlowerThanTheBound() =>
        Prop.ForAll(Histories.ToArbitrary(), history =>
        {
            var wall = new SteppedWall();
            var steady = new SteadyTimeProvider(wall);
            var (start, before) = (steady.GetUtcNow(), steady.GetUtcNow());
            foreach (var (wait, step) in history)
            {
                wall.Offset += TimeSpan.FromMilliseconds(step);
                wall.Monotonic.Advance(TimeSpan.FromMilliseconds(wait));
                var now = steady.GetUtcNow();
                var allowed = TimeSpan.FromMilliseconds(wait) * SteadyTimeProvider.MaxSlewRate;
                (now - before - TimeSpan.FromMilliseconds(wait)).Duration().ShouldBeLessThanOrEqualTo(allowed + TimeSpan.FromTicks(1));
                now.ShouldBeGreaterThanOrEqualTo(before);
                before = now;
            }

            var went = wall.Monotonic.GetUtcNow() - wall.Monotonic.Start;
            (before - start - went).Duration()
                .ShouldBeLessThanOrEqualTo((went * SteadyTimeProvider.MaxSlewRate) + TimeSpan.FromTicks(history.Length));
        }).QuickCheckThrowOnFailure();

    [Fact]
    public void AnySteps_ThenNone_ReachesTheWallClock() =>
        Prop.ForAll(Histories.ToArbitrary(), history =>
        {
            var wall = new SteppedWall();
            var steady = new SteadyTimeProvider(wall);
            foreach (var (wait, step) in history)
            {
                wall.Offset += TimeSpan.FromMilliseconds(step);
                wall.Monotonic.Advance(TimeSpan.FromMilliseconds(wait));
                steady.GetUtcNow();
            }

            wall.Monotonic.Advance(TimeSpan.FromSeconds(1));
            steady.GetUtcNow();
            wall.Monotonic.Advance((steady.WallClockOffset.Duration() / SteadyTimeProvider.MaxSlewRate) + TimeSpan.FromSeconds(1));
            steady.GetUtcNow();
            steady.WallClockOffset.ShouldBe(TimeSpan.Zero);
        }).QuickCheckThrowOnFailure();

    [Theory]
    [InlineData(3600)]
    [InlineData(-3600)]
    [InlineData(1.5)]
    public void Step_IsToldOnce_WithItsSize(double seconds)
    {
        var (wall, told) = (new SteppedWall(), new List<TimeSpan>());
        var steady = new SteadyTimeProvider(wall, told.Add);
        wall.Offset = TimeSpan.FromSeconds(seconds);
        for (var look = 0; look < 100; look++)
        {
            wall.Monotonic.Advance(TimeSpan.FromSeconds(1));
            steady.GetUtcNow();
        }

        told.ShouldBe([TimeSpan.FromSeconds(seconds)]);
        steady.JumpCount.ShouldBe(1);
    }

    [Fact]
    public void DriftAsNtpMakesGood_IsFollowed_AndNoStep()
    {
        var wall = new SteppedWall();
        var steady = new SteadyTimeProvider(wall);
        for (var look = 0; look < 10_000; look++)
        {
            wall.Monotonic.Advance(TimeSpan.FromSeconds(1));
            wall.Offset += TimeSpan.FromMicroseconds(500);
            steady.GetUtcNow();
            steady.WallClockOffset.Duration().ShouldBeLessThan(TimeSpan.FromMilliseconds(2));
        }

        steady.JumpCount.ShouldBe(0);
    }

    [Fact]
    public void ManyLooksWithinATick_StillSlew()
    {
        var wall = new SteppedWall();
        var steady = new SteadyTimeProvider(wall);
        wall.Offset = TimeSpan.FromMilliseconds(500);
        for (var look = 0; look < 1_000_000; look++)
        {
            wall.Monotonic.Advance(TimeSpan.FromMicroseconds(1));
            steady.GetUtcNow();
        }

        steady.WallClockOffset.TotalMilliseconds.ShouldBe(490, 0.2);
    }
}
