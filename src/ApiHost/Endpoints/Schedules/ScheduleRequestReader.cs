using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Schedules;

/// <summary>Reads a schedule from a JSON request body.</summary>
internal static class ScheduleRequestReader
{
    /// <summary>An example request body for the OpenAPI document.</summary>
    public const string ExampleBody =
        """{"runbook_id":"rb-disk-pressure","environment_profile":"dev-flex","cron":"0 3 * * *","time_zone":"Europe/Berlin","quiet":["sat-sun"]}""";

    private const int MaxTextLength = 200;
    private const int MaxTotalInputLength = 32 * 1024;

    /// <summary>Reads the schedule. Validation errors are added to <paramref name="body"/>.</summary>
    /// <param name="isPreview">Whether the request only previews run times, in which case the runbook ID is optional.</param>
    public static Schedule Read(string name, JsonBody body, bool isPreview = false)
    {
        if (!ScheduleRules.IsValidName(name))
            body.Fail("name",
                "must start with a letter or digit and contain only letters, digits, dots, "
                    + $"dashes and underscores (at most {Schedule.MaxNameLength} characters)");
        return new()
        {
            Name = name,
            RunbookId = RunbookIds.Normalize(body.ReadName("runbook_id", "The runbook ID", MaxTextLength, required: !isPreview)) ?? "",
            TicketId = PlanRequestReader.ReadTicket(body, "The ticket ID for scheduled runs (default: SCHEDULE-NAME)")
                ?? GeneratedTicket.ForSchedule(name),
            EnvironmentProfile = PlanRequestReader.ReadEnvironmentProfile(body),
            ValidationMode = PlanRequestReader.ReadValidationMode(body),
            Inputs = ReadInputs(body),
            OnlyReads = body.Flag("only_reads", "Run only the steps that are verified as read-only, to check that the runbook still works") ?? false,
            Reason = body.ReadMaskedString("reason", "The reason for the runs (shown to approvers)", SessionOrigin.MaxReasonLength),
            Cron = body.ReadString(
                "cron", "A cron expression: minute, hour, day of month, month and day of week. An optional sixth field at the start sets the second",
                    MaxTextLength),
            CronDays = body.OneOf<CronDays>(
                "cron_days",
                "How to combine the day-of-month and day-of-week fields in 'cron'. With 'either', a date must match one of them, as in crontab. "
                    + "With 'both', it must match both. Default: the schedule's current setting, otherwise 'either'"),
            Every = body.ReadString("every", "The interval between runs, such as 15m. Use this instead of 'cron'", MaxTextLength),
            TimeZone = body.ReadString("time_zone", "The IANA time zone used for 'cron' and 'quiet' (default: UTC)", MaxTextLength) ?? "UTC",
            Quiet = [.. body.ReadNameList(
                "quiet", "Blackout periods when no runs start, such as sat-sun, mon-fri 09:00-17:00 or 2026-12-24..2027-01-02",
                    QuietHours.MaxPeriods, MaxTextLength) ?? []],
            Jitter = body.ReadString("jitter", "Maximum random delay before each run, such as 10m", MaxTextLength),
            CatchUp = body.OneOf<ScheduleCatchUp>("catch_up",
                "How to handle runs that were missed while the server was down") ?? ScheduleCatchUp.Skip,
            MaxLateness = body.ReadString(
                "max_lateness", "How late a missed run can still be started. Applies only if 'catch_up' is 'once' (default: 1d)", MaxTextLength),
            Overlap = body.OneOf<ScheduleOverlap>("overlap",
                "What to do when a run is due and the previous run is still active") ?? ScheduleOverlap.Skip,
        };
    }

    // Limit the size of the inputs, because listing schedules loads every schedule of the tenant.
    private static ScheduleInputs ReadInputs(JsonBody body)
    {
        var inputs = PlanRequestReader.ReadInputs(body);
        if (inputs.Sum(i => i.Key.Length + i.Value.Length) > MaxTotalInputLength)
            body.Fail("inputs", $"must not exceed {MaxTotalInputLength / 1024} KiB; pass larger values as files");
        return new(inputs);
    }
}
