using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Schedules;

/// <summary>The fields for saving and previewing a schedule.</summary>
internal abstract record ScheduleFields : IApiRequest
{
    protected const int MaxTextLength = 200;

    // Listing schedules loads every schedule of the tenant.
    private const int MaxTotalInputLength = 32 * 1024;

    [Name(RunFields.MaxIdLength), Description("The ticket ID for scheduled runs (default: SCHEDULE-NAME)")]
    public string? TicketId { get; init; }

    [Description("The environment. Optional if only one is possible")]
    public TargetEnvironment? Environment { get; init; }

    [Description("The environment profile (default: selected from the environment)")]
    public EnvironmentProfile? EnvironmentProfile { get; init; }

    [Description("The approval mode, which determines the steps that require approval (default: set by policy)")]
    public ValidationMode? ValidationMode { get; init; }

    [MaxLength(RunFields.MaxInputs), Description("Runbook input values, keyed by name")]
    public Dictionary<string, JsonElement>? Inputs { get; init; }

    [Description("Run only the steps that are verified as read-only, to check that the runbook still works")]
    public bool OnlyReads { get; init; }

    [Masked(SessionOrigin.MaxReasonLength), Description("The reason for the runs (shown to approvers)")]
    public string? Reason { get; init; }

    [MaxLength(MaxTextLength)]
    [Description("A cron expression: minute, hour, day of month, month and day of week. An optional sixth field at the start sets the second")]
    public string? Cron { get; init; }

    [Description("How to combine the day-of-month and day-of-week fields in 'cron'. With 'either', a date must match one of them, as in crontab. "
        + "With 'both', it must match both. Default: the schedule's current setting, otherwise 'either'")]
    public CronDays? CronDays { get; init; }

    [MaxLength(MaxTextLength), Description("The interval between runs, such as 15m. Use this instead of 'cron'")]
    public string? Every { get; init; }

    [MaxLength(MaxTextLength), Description("The IANA time zone used for 'cron' and 'quiet' (default: UTC)")]
    public string TimeZone { get; init; } = "UTC";

    [NameList(QuietHours.MaxPeriods, MaxTextLength)]
    [Description("Blackout periods when no runs start, such as sat-sun, mon-fri 09:00-17:00 or 2026-12-24..2027-01-02")]
    public ImmutableArray<string> Quiet { get; init; } = [];

    [MaxLength(MaxTextLength), Description("Maximum random delay before each run, such as 10m")]
    public string? Jitter { get; init; }

    [Description("How to handle runs that were missed while the server was down")]
    public ScheduleCatchUp CatchUp { get; init; } = ScheduleCatchUp.Skip;

    [MaxLength(MaxTextLength), Description("How late a missed run can still be started. Applies only if 'catch_up' is 'once' (default: 1d)")]
    public string? MaxLateness { get; init; }

    [Description("What to do when a run is due and the previous run is still active")]
    public ScheduleOverlap Overlap { get; init; } = ScheduleOverlap.Skip;

    /// <summary>Creates the schedule, and adds the errors that involve more than one value.</summary>
    public Schedule ToSchedule(string name, string? runbookId, FieldErrors errors)
    {
        var inputs = RunFields.ToInputsJson(Inputs);
        RunFields.CheckTicket(TicketId, errors);
        RunFields.CheckEnvironment(Environment, EnvironmentProfile, errors);
        if (inputs.Sum(input => input.Key.Length + input.Value.Length) > MaxTotalInputLength)
            errors.Fail("inputs", $"must not exceed {MaxTotalInputLength / 1024} KiB; pass larger values as files");
        if (!ScheduleRules.IsValidName(name))
            errors.Fail("name", "must start with a letter or digit and contain only letters, digits, dots, "
                + $"dashes and underscores (at most {Schedule.MaxNameLength} characters)");
        return new()
        {
            Name = name,
            RunbookId = RunbookIds.Normalize(runbookId) ?? "",
            TicketId = TicketId ?? GeneratedTicket.ForSchedule(name),
            EnvironmentProfile = EnvironmentProfile,
            ValidationMode = ValidationMode,
            Inputs = new(inputs),
            OnlyReads = OnlyReads,
            Reason = Reason,
            Cron = Cron,
            CronDays = CronDays,
            Every = Every,
            TimeZone = TimeZone,
            Quiet = Quiet,
            Jitter = Jitter,
            CatchUp = CatchUp,
            MaxLateness = MaxLateness,
            Overlap = Overlap,
        };
    }
}

internal sealed record ScheduleRequest : ScheduleFields
{
    [Required, Name(MaxTextLength), Description("The runbook ID")]
    public string? RunbookId { get; init; }

    [ExpectedVersion]
    public long? Version { get; init; }
}

internal sealed record SchedulePreviewRequest : ScheduleFields
{
    [Name(Schedule.MaxNameLength), Description("The schedule name, which is used to calculate the jitter (delay) before each run")]
    public string Name { get; init; } = "preview";

    [Name(MaxTextLength), Description("The runbook ID")]
    public string? RunbookId { get; init; }
}

internal sealed record ScheduleReason : IApiRequest
{
    [Required, Masked(1000), Description("The reason")]
    public string Reason { get; init; } = "";
}
