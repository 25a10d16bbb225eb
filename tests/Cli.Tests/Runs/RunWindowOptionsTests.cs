using Cavra.Actors.Cli.Runs;

namespace Cavra.Actors.Cli.Tests.Runs;

public sealed class RunWindowOptionsTests
{
    private static readonly DateTimeOffset EveOfSummerTime = new(2027, 3, 27, 15, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("22:00", "03-27 21:00")]
    [InlineData("4:00", "03-28 02:00")]
    [InlineData("+90m", "03-27 16:30")]
    [InlineData("2027-04-01 02:00", "04-01 00:00")]
    [InlineData("2027-04-01T02:00Z", "04-01 02:00")]
    [InlineData("2027-04-01T02:00:00-05:00", "04-01 07:00")]
    public void ParseTime_InBerlin_GivesUtc(string text, string expected) =>
        Parse(text).UtcDateTime.ToString("MM-dd HH:mm", CultureInfo.InvariantCulture).ShouldBe(expected);

    [Theory]
    [InlineData("02:30")]
    [InlineData("2027-10-31 02:30")]
    [InlineData("01/04/2027 02:00")]
    [InlineData("2027-04-01")]
    [InlineData("+9999999d")]
    [InlineData("")]
    public void ParseTime_UnclearOrImpossible_IsRefused(string text) => Should.Throw<CliFailureException>(() => Parse(text));

    private static DateTimeOffset Parse(string text) =>
        RunWindowOptions.ParseTime(text, EveOfSummerTime, TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin"));
}
