using System.Security.Cryptography;
using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Tests.Databases.Rows;

public sealed class GeneratedTimesTests
{
    private static readonly RowTable Table = new("public.t", "public.t", [new("at", "timestamptz", IsTime: true, false, false)], [], []);

    // The session's time zone is two hours ahead, and the approved preview ran at 21:58:30 UTC.
    [Theory]
    [InlineData("2030-01-31 21:58:30.1+00", "22:03:10", "2030-01-31 22:03:10.2+00", true, true)]
    [InlineData("2030-01-31 21:58:30.1+00", "22:03:10", "2030-01-31 22:03:20.2+00", true, false)]
    [InlineData("2030-01-31 21:58:30.1+00", "22:03:10", "2030-01-31 22:00:10.2+00", true, false)]
    [InlineData("2030-01-01 21:58:00+00", "21:59:01", "2030-01-01 21:59:00+00", false, true)]
    [InlineData("2030-01-01 21:58:00+00", "21:58:59", "2030-01-01 21:59:00+00", false, false)]
    [InlineData("23:58:00", "21:59:01", "23:59:00", false, true)]
    [InlineData("2030-01-31", "22:00:01", "2030-02-01", false, true)]
    [InlineData("2030-01-31", "22:00:01", "2030-01-31", false, true)]
    [InlineData("2030-01-31", "22:00:01", "2030-02-02", false, false)]
    [InlineData("2030-01-31", "21:59:59", "2030-02-01", false, false)]
    public void ApprovedTime_RepeatedLater_MayMoveOnlyWithTheClock(string approved, string clock, string value, bool isGenerated, bool isAccepted)
    {
        var first = Create("21:58:30", approved, isGenerated);
        var stamp = first.FormatStamp(ComputeHash);

        var second = Create(clock, value, isGenerated);

        second.Follows(first).ShouldBe(isAccepted);
        second.FollowsStamp(stamp, ComputeHash).ShouldBe(isAccepted);
        stamp.ShouldNotContain($"{first.Groups[0].Earliest:x}");
    }

    private static string ComputeHash(string text) => Convert.ToHexStringLower(HMACSHA256.HashData("key"u8, Encoding.UTF8.GetBytes(text)));

    private static GeneratedTimes Create(string clock, string value, bool isGenerated)
    {
        var start = GeneratedTimes.ParseTicks($"2030-01-01 {clock}")!.Value;
        TableChange[] changes = [new(Table, [new(null, [value])]) { Clock = new(start, start + 1000, 2 * TimeSpan.TicksPerHour) }];
        return GeneratedTimes.FromChanges(changes, isGenerated ? [] : changes);
    }
}
