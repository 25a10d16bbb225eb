using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Notifications.Replies;
using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Tests.Replies;

/// <summary>Tests which ServiceNow and Jira change records permit a change.</summary>
public sealed class ChangeRecordQueryTests
{
    private static readonly DateTimeOffset Noon = new(2026, 12, 18, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("""  "state": "-1", "active": "true", "on_hold": "false" """, null)]
    [InlineData("""  "state": "4", "active": "false" """, "is cancelled")]
    [InlineData("""  "state": "3", "active": "true" """, "is closed")]
    [InlineData("""  "state": "-1", "active": "false" """, "is not active")]
    [InlineData("""  "state": "-2", "active": "true", "on_hold": "true" """, "is on hold")]
    [InlineData("""  "state": -2, "active": true, "on_hold": true """, "is on hold")]
    public void ParseResponse_ApprovedServiceNowChange_CountsOnlyWhileOpen(string fields, string? blockingReason)
    {
        var record = ReadChangeRequest($"\"number\": \"chg1\", {fields}").Record!;

        (record.Found, record.Approved, record.IsWithinWindow(Noon), record.BlockingReason)
            .ShouldBe((true, blockingReason is null, blockingReason is null, blockingReason));
    }

    [Fact]
    public void ParseResponse_DifferentChangeNumber_IsNotFound()
    {
        var record = ReadChangeRequest("\"number\": \"CHG2\"").Record!;

        (record.Found, record.Approved).ShouldBe((false, false));
        record.BlockingReason!.ShouldContain("a different number");
    }

    [Fact]
    public void ParseResponse_NoChangeNumber_ReportsProblem() => ReadChangeRequest("\"state\": \"-1\"").Problem!.ShouldContain("no `number` field");

    [Theory]
    [InlineData("OPS-7", "null", true)]
    [InlineData("OPS-8", "null", false)]
    [InlineData("OPS-7", """{"name": "Won't Do"}""", false)]
    [InlineData("OPS-7", """{"name": "Approved"}""", true)]
    public void ParseResponse_ApprovedJiraIssue_ChecksKeyAndResolution(string key, string resolution, bool isApproved) =>
        ReadIssue(key, resolution, "2026-12-19").Approved.ShouldBe(isApproved);

    [Theory]
    [InlineData("2026-12-18", "2026-12-18T23:59:59Z", true)]
    [InlineData("2026-12-18", "2026-12-19T00:00:00Z", false)]
    [InlineData("9999-12-31", "2026-12-19T00:00:00Z", true)]
    [InlineData("2026-12-18T13:00:00.000+0100", "2026-12-18T11:59:59Z", true)]
    [InlineData("2026-12-18T13:00:00.000+0100", "2026-12-18T12:00:00Z", false)]
    public void IsWithinWindow_DateOnlyEnd_IncludesWholeDay(string end, string timestamp, bool isInWindow) =>
        ReadIssue("OPS-7", "null", end).IsWithinWindow(DateTimeOffset.Parse(timestamp, System.Globalization.CultureInfo.InvariantCulture)).ShouldBe(isInWindow);

    private static ChangeRecordLookupResult ReadChangeRequest(string fields) => ParseProviderResponse(
        "servicenow",
        "CHG1",
        $$"""{"result": [{"approval": "approved", "from": "2026-12-18 11:00:00", "to": "2026-12-18 13:00:00", {{fields}} }]}""");

    private static ChangeRecord ReadIssue(string key, string resolution, string end) => ParseProviderResponse(
        "jira",
        "OPS-7",
        $$"""{"key": "{{key}}", "fields": {"status": {"name": "Approved"}, "resolution": {{resolution}}, "from": "2026-12-18", "to": "{{end}}"} }""")
        .Record!;

    private static ChangeRecordLookupResult ParseProviderResponse(string type, string ticket, string json)
    {
        var settings = new NotificationProviderSettings { Name = "c", Type = type, Url = new("https://x"), ChangeWindowFields = ["from", "to"], ApprovedStates = ["approved"] };
        using var document = JsonDocument.Parse(json);
        return ChangeRecordQuery.ParseResponse(settings, ticket, document.RootElement);
    }
}
