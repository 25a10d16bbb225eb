namespace Cavra.Actors.Importers.Tests.Awx;

public sealed class AwxScheduleTests
{
    private const string DailyRule = "\"rrule\": \"DTSTART:20240102T030000Z RRULE:FREQ=DAILY;INTERVAL=1\"";
    private const string Survey =
        "\"survey_spec\": {\"spec\": [{\"variable\": \"v\", \"type\": \"text\", \"required\": false, \"default\": \"\"}]}";

    /// <summary>An export lists each schedule twice: under its template and in the top-level list.</summary>
    [Fact]
    public void Import_ScheduleListedTwice_IsAddedOnce()
    {
        const string template = "\"unified_job_template\": {\"name\": \"T\", \"type\": \"job_template\"}";
        const string schedules = $"\"schedules\": [{{\"name\": \"At night\", {DailyRule}, \"extra_data\": {{\"v\": \"it's $(x)\"}}, {template}}}]";

        var folder = AwxExportSamples.ImportExport(AwxExportSamples.BuildExport("\"survey_enabled\": true", $"{Survey}, {schedules}", schedules));

        folder.MissingParts.ShouldBeEmpty();
        folder.Files[^1].Text.Split('\n')[3..].ShouldBe(
            ["cavra schedule add t-at-night --runbook rb-t --cron '0 3 * * *' --zone UTC --input 'v=it'\\''s $(x)' \"$@\"", ""]);
    }

    [Theory]
    [InlineData("web", "'hosts=group=web, group=inventory_prod'")]
    [InlineData("web-1", "hosts=web-1")]
    public void Import_ScheduleLimitForPromptingTemplate_BecomesHostsInput(string limit, string input)
    {
        var folder = AwxExportSamples.ImportExport(AwxExportSamples.BuildExport(
            "\"ask_limit_on_launch\": true", $"\"schedules\": [{{\"name\": \"S\", \"limit\": \"{limit}\", {DailyRule}}}]"));

        folder.Files[^1].Text.ShouldContain($" --zone UTC --input {input} \"$@\"\n");
    }

    [Theory]
    [InlineData("\"enabled\": false", "rb-t: the schedule S, which is disabled")]
    [InlineData("\"limit\": \"web\"", "rb-t: the schedule S, which overrides limit")]
    [InlineData("\"extra_data\": {\"other\": 1}", "rb-t: the schedule S, which overrides other")]
    [InlineData("\"rrule\": \"DTSTART:20240102T030000Z RRULE:FREQ=DAILY;INTERVAL=2\"",
        "rb-t: the schedule S, which has no cron equivalent: FREQ=DAILY;INTERVAL=2")]
    public void Import_UnsupportedSchedule_IsReported(string field, string missing)
    {
        var rule = field.Contains("rrule") ? "" : $", {DailyRule}";

        var folder = AwxExportSamples.ImportExport(AwxExportSamples.BuildExport("", $"\"schedules\": [{{\"name\": \"S\", {field}{rule}}}]"));

        folder.MissingParts.Single().Description.ShouldBe(missing);
        folder.Files.ShouldNotContain(f => f.Name == "schedules.sh");
    }

    [Fact]
    public void Import_ProjectSyncSchedule_IsReported()
    {
        var schedule = $"{{\"name\": \"Sync\", {DailyRule}, \"unified_job_template\": {{\"name\": \"P\", \"type\": \"project\"}}}}";

        AwxExportSamples.ImportExport(AwxExportSamples.BuildExport("", "", $"\"schedules\": [{schedule}]")).MissingParts.Single().Description.ShouldBe("the schedule Sync");
    }
}
