using Cavra.Actors.Domain.OnCall;

namespace Cavra.Actors.Domain.Tests.OnCall;

/// <summary>
/// Tests that each problem in the on-call file is reported with its location, its value and the fix. In the test data, single quotes
/// replace JSON's double quotes.
/// </summary>
public sealed class OnCallFileTests
{
    private const string Rotation = "'rotation': ['x'], 'start': '2026-01-01T09:00'";
    private const string PagerDuty = "'pagerduty': 'P1', 'token_file': '/k'";

    [Theory]
    [InlineData(Rotation + ", 'zone': 'Europe/Berln'", "zone 'Europe/Berln' ... Europe/Berlin?")]
    [InlineData(Rotation + ", 'dais': 7", "unknown field 'dais'. Did you mean 'days'?")]
    [InlineData(Rotation + ", 'days': '7'", "days '7' must be a whole number")]
    [InlineData(Rotation + ", 'tenant': 'u'", "the field 'tenant' appears 2 times")]
    [InlineData("'rotation': ['x', null], 'start': '2026-01-01'", "rotation entry 2 null")]
    [InlineData("'rotation': 'x', 'start': '2026-01-01'", "rotation 'x' must be a list")]
    [InlineData("'rotation': ['x'], 'start': '21.12.2026 09:00'", "start '21.12.2026 09:00'")]
    [InlineData("'rotation': ['x'], 'start': '2026-01-01T09:00+01:00'", "must not include a UTC offset")]
    [InlineData("'pagerduty': 'P1'", "token_file is missing")]
    [InlineData(PagerDuty + ", 'url': 'http://pagerduty.example'", "must be an https URL")]
    [InlineData(PagerDuty + ", 'people': {'a@b': 'x', 'A@b': 'y'}", "people: A@b 'y' conflicts with 'x'")]
    [InlineData("'zone': null", "exactly one of rotation, shifts or pagerduty")]
    [InlineData("'shifts': [{'person': 'x', 'from': '2026-01-02T09:00', 'until': '2026-01-01T09:00'}]", "shift 1: until '2026-01-01T09:00' must be")]
    [InlineData("'shifts': [{'person': 'x', 'until': '2026-01-01T09:00'}]", "shift 1: from is missing")]
    public void Parse_InvalidSchedule_ReportsError(string fields, string expected)
    {
        var file = Parse($"[{{'name': 'ok', 'tenant': 't', {Rotation}}}, {{'name': 'a', 'tenant': 't', {fields}}}]");

        var error = file.Errors.ShouldHaveSingleItem().Replace('"', '\'');
        error.ShouldStartWith("schedule 2 ('a')");
        error.ShouldMention(expected);
        file.Schedules.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("", "the file is empty")]
    [InlineData("{}", "must be a JSON list")]
    [InlineData("[null]", "schedule 1: null must be a JSON object")]
    [InlineData("[\n{'name' 1}]", "line 2, column 9: invalid JSON")]
    [InlineData("[{'name': 'a', 'tenant': 't', " + Rotation + "}, {'name': 'a', 'tenant': 't', " + Rotation + "}]", "is used twice")]
    public void Parse_InvalidFile_ReportsError(string text, string expected) => Parse(text).Errors.ShouldHaveSingleItem().ShouldContain(expected);

    [Theory]
    [InlineData(" demo ", "demo", "leading or trailing spaces")]
    [InlineData("DEMO", "DEMO", "case-sensitive")]
    public void Parse_SuspiciousTenant_ReportsWarning(string tenant, string parsedTenant, string expected)
    {
        var file = Parse($"[{{'name': 'a', 'tenant': '{tenant}', {Rotation}}}]");

        file.Schedules.ShouldHaveSingleItem().Tenant.ShouldBe(parsedTenant);
        file.Warnings.ShouldHaveSingleItem().ShouldContain(expected);
    }

    [Fact]
    public void Parse_TimesWithSpaceOrOffset_ReturnsShift()
    {
        var file = Parse("""
            [{'name': 'a', 'tenant': 't', 'zone': 'Europe/Berlin', // comment
              'shifts': [{'person': 'x', 'from': '2026-12-21 09:00', 'until': '2026-12-21 18:00:00+02:00'},]}]
            """);

        var day = new DateTimeOffset(2026, 12, 21, 0, 0, 0, TimeSpan.Zero);
        file.Schedules.ShouldHaveSingleItem().Shifts.ShouldBe([new OnCallShift("x", day.AddHours(8), day.AddHours(16))]);
    }

    private static OnCallFile Parse(string text) => OnCallFile.Parse(text.Replace('\'', '"'));
}
