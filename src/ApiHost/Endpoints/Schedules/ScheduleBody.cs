using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Schedules;

/// <summary>Reads a schedule from a request's body.</summary>
internal static class ScheduleBody
{
    /// <summary>An example.</summary>
    public const string Example =
        """{"runbook_id":"rb-disk-pressure","environment_profile":"dev-flex","cron":"0 3 * * *","time_zone":"Europe/Berlin","quiet":["sat-sun"]}""";

    private const int MaxText = 200;
    private const int MaxInputs = 32 * 1024;

    /// <summary>The schedule; what is wrong is noted in the body.</summary>
    /// <param name="datesOnly">Whether nothing has to be started yet.</param>
    public static Schedule Read(string name, JsonBody body, bool datesOnly = false)
    {
        if (!ScheduleRules.IsName(name))
            body.Fail("name", $"must be a letter or digit, then letters, digits, . _ -, at most {Schedule.MaxName} characters");
        return new()
        {
            Name = name,
            RunbookId = body.Name("runbook_id", "The runbook", MaxText, required: !datesOnly) ?? "",
            TicketId = body.Name("ticket_id", "The ticket of its runs; SCHEDULE-NAME when absent", MaxText) ?? $"SCHEDULE-{name}",
            EnvironmentProfile = PlanFields.Profile(body),
            ValidationMode = PlanFields.Validation(body),
            Inputs = Inputs(body),
            OnlyReads = body.Flag("only_reads", "Only the steps run that are proven to read: a check that the runbook still fits") ?? false,
            Reason = body.MaskedText("reason", "Why it runs; approvers see it", SessionOrigin.MaxReason),
            Cron = body.Text(
                "cron", "The dates: minute, hour, day of month, month, day of week; with six fields the second first", MaxText),
            CronDays = body.OneOf<CronDays>(
                "cron_days",
                "With both a day of month and a day of week in cron: whether either of them counts, as in a crontab, or only days that are "
                    + "both; either when absent, or what the schedule had"),
            Every = body.Text("every", "Instead of cron: the time between two runs, such as 15m", MaxText),
            TimeZone = body.Text("time_zone", "IANA time zone of cron and quiet; UTC when absent", MaxText) ?? "UTC",
            Quiet = [.. body.Names(
                "quiet", "When nothing is started: sat-sun, mon-fri 09:00-17:00, 2026-12-24..2027-01-02", QuietHours.MaxPeriods, MaxText) ?? []],
            Jitter = body.Text("jitter", "By how much a run may start after its date, such as 10m", MaxText),
            CatchUp = body.OneOf<ScheduleCatchUp>("catch_up", "What becomes of dates that passed while no host ran") ?? ScheduleCatchUp.Skip,
            MaxLateness = body.Text("max_lateness", "With catch_up once: how late the run may be; 1d when absent", MaxText),
            Overlap = body.OneOf<ScheduleOverlap>("overlap", "What becomes of a date at which the last run has not ended") ?? ScheduleOverlap.Skip,
        };
    }

    // Every schedule of a tenant is read for its list.
    private static ScheduleInputs Inputs(JsonBody body)
    {
        var inputs = PlanFields.Inputs(body);
        if (inputs.Sum(i => i.Key.Length + i.Value.Length) > MaxInputs)
            body.Fail("inputs", $"must have at most {MaxInputs / 1024} KiB; give what is longer as a file");
        return new(inputs);
    }
}
