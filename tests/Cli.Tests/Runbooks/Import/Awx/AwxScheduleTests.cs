namespace Cavra.Actors.Cli.Tests.Runbooks.Import.Awx;

public sealed class AwxScheduleTests
{
    private const string Daily = "\"rrule\": \"DTSTART:20240102T030000Z RRULE:FREQ=DAILY;INTERVAL=1\"";
    private const string Survey =
        "\"survey_spec\": {\"spec\": [{\"variable\": \"v\", \"type\": \"text\", \"required\": false, \"default\": \"\"}]}";

    /// <summary>An export lists each schedule twice: under its template and in the top-level list.</summary>
    [Fact]
    public void Schedule_OfATemplate_IsAddedOnce()
    {
        const string template = "\"unified_job_template\": {\"name\": \"T\", \"type\": \"job_template\"}";
        const string schedules = $"\"schedules\": [{{\"name\": \"At night\", {Daily}, \"extra_data\": {{\"v\": \"it's $(x)\"}}, {template}}}]";

        var made = AwxSample.Import(AwxSample.Export("\"survey_enabled\": true", $"{Survey}, {schedules}", schedules));

        made.MissingParts.ShouldBeEmpty();
        made.Files[^1].Text.Split('\n')[3..].ShouldBe(
            ["cavra schedule add t-at-night --runbook rb-t --cron '0 3 * * *' --zone UTC --input 'v=it'\\''s $(x)' \"$@\"", ""]);
    }

    [Theory]
    [InlineData("web", "'hosts=group=web, group=inventory_prod'")]
    [InlineData("web-1", "hosts=web-1")]
    public void Schedule_WithItsOwnLimit_GivesItToTheTemplateThatAsksForOne(string limit, string input)
    {
        var made = AwxSample.Import(AwxSample.Export(
            "\"ask_limit_on_launch\": true", $"\"schedules\": [{{\"name\": \"S\", \"limit\": \"{limit}\", {Daily}}}]"));

        made.Files[^1].Text.ShouldContain($" --zone UTC --input {input} \"$@\"\n");
    }

    [Theory]
    [InlineData("\"enabled\": false", "rb-t: the schedule S, which is disabled")]
    [InlineData("\"limit\": \"web\"", "rb-t: the schedule S, which overrides limit")]
    [InlineData("\"extra_data\": {\"other\": 1}", "rb-t: the schedule S, which overrides other")]
    [InlineData("\"rrule\": \"DTSTART:20240102T030000Z RRULE:FREQ=DAILY;INTERVAL=2\"",
        "rb-t: the schedule S, which has no cron equivalent: FREQ=DAILY;INTERVAL=2")]
    public void Schedule_ThatCannotBeSaid_IsNamed(string field, string missing)
    {
        var rule = field.Contains("rrule") ? "" : $", {Daily}";

        var made = AwxSample.Import(AwxSample.Export("", $"\"schedules\": [{{\"name\": \"S\", {field}{rule}}}]"));

        made.MissingParts.Single().Description.ShouldBe(missing);
        made.Files.ShouldNotContain(f => f.Name == "schedules.sh");
    }

    [Fact]
    public void Schedule_OfSomethingElse_IsNamed()
    {
        var schedule = $"{{\"name\": \"Sync\", {Daily}, \"unified_job_template\": {{\"name\": \"P\", \"type\": \"project\"}}}}";

        AwxSample.Import(AwxSample.Export("", "", $"\"schedules\": [{schedule}]")).MissingParts.Single().Description.ShouldBe("the schedule Sync");
    }
}
