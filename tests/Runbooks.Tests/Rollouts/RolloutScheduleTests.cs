using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Rollouts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Properties;
using FsCheck;
using FsCheck.Fluent;

namespace Cavra.Actors.Runbooks.Tests.Rollouts;

public sealed class RolloutScheduleTests
{
    /// <summary>
    /// For any order of results, no host starts twice, the concurrency limit holds, and no host starts after the failure limit is reached.
    /// </summary>
    [Fact]
    public void StartNextHost_AnyOrderOfResults_RespectsAllLimits()
    {
        var limits = Gen.Choose(1, 12).Four();
        Prop.ForAll(Arb.From(Gen.Zip(limits, Gen.Choose(0, int.MaxValue))), given =>
        {
            var ((hosts, atOnce, stopAfter, canary), seed) = given;
            var random = new System.Random(seed);
            var schedule = RolloutSchedule.Create([.. Enumerable.Range(1, hosts).Select(n => $"web-{n}")], new Rollout(atOnce, stopAfter, canary - 1));
            var (started, running, succeeded) = (new List<string>(), new List<string>(), 0);
            while (!schedule.IsComplete)
            {
                while (schedule.StartNextHost() is (var after, { } host))
                {
                    schedule.FailedCount.ShouldBeLessThan(stopAfter);
                    if (started.Count >= canary - 1) succeeded.ShouldBeGreaterThanOrEqualTo(Math.Min(canary - 1, hosts));
                    schedule = after;
                    started.Add(host);
                    running.Add(host);
                    running.Count.ShouldBeLessThanOrEqualTo(atOnce);
                }

                var isSuccess = random.Next(3) > 0;
                succeeded += isSuccess ? 1 : 0;
                running.RemoveAt(random.Next(running.Count));
                schedule = schedule.RecordHostResult(isSuccess);
            }

            started.ShouldBeUnique();
            return schedule.FailedCount > 0 || started.Count == hosts;
        }).Check(Reproducible.Cases(300));
    }

    [Fact]
    public void RecordHostResult_StopRollout_StopsRegardlessOfLimits()
    {
        var schedule = RolloutSchedule.Create(["a", "b", "c"], new Rollout(1, 3, 0)).StartNextHost().After.RecordHostResult(succeeded: false, stopRollout: true);

        schedule.IsComplete.ShouldBeTrue();
        schedule.StartNextHost().Host.ShouldBeNull();
    }

    [Theory]
    [InlineData("2", 5, 2)]
    [InlineData("10%", 25, 2)]
    [InlineData("10%", 3, 1)]
    [InlineData("100%", 7, 7)]
    [InlineData("9", 4, 4)]
    public void ToAbsoluteCount_CountOrPercent_RoundsDownAndClamps(string text, int hostCount, int expected)
    {
        HostCountOrPercent.TryParse(text, out var share).ShouldBeTrue();
        share.ToAbsoluteCount(hostCount).ShouldBe(expected);
    }

    [Theory]
    [InlineData("0")]
    [InlineData("-1")]
    [InlineData("101%")]
    [InlineData("ten")]
    [InlineData("5 %")]
    public void TryParse_InvalidCountOrPercent_ReturnsFalse(string text) => HostCountOrPercent.TryParse(text, out _).ShouldBeFalse();
}
