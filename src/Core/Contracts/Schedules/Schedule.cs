using System.Text.Json.Serialization;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Schedules;

/// <summary>What starts a runbook again and again: what it starts, at which dates, and how it stands.</summary>
[GenerateSerializer, Alias("cavra.schedule"), Immutable]
public sealed record Schedule : IVersioned
{
    /// <summary>Most characters of a name.</summary>
    public const int MaxName = 64;

    /// <summary>Most schedules of a tenant.</summary>
    public const int MaxPerTenant = 1000;

    /// <summary>Its name, unique within the tenant.</summary>
    [Id(0)] public required string Name { get; init; }

    /// <summary>The runbook that it starts, in the newest version.</summary>
    [Id(1)] public required string RunbookId { get; init; }

    /// <summary>The ticket of its runs.</summary>
    [Id(2)] public required string TicketId { get; init; }

    /// <summary>Where and how strictly it runs; null for the strictest of the runbook's only environment.</summary>
    [Id(3)] public EnvironmentProfile? EnvironmentProfile { get; init; }

    /// <summary>Which steps wait for a human; null for policy's default.</summary>
    [Id(4)] public ValidationMode? ValidationMode { get; init; }

    /// <summary>The runbook's inputs by name.</summary>
    [Id(5)] public ScheduleInputs Inputs { get; init; } = ScheduleInputs.None;

    /// <summary>Why it runs; approvers see it.</summary>
    [Id(6)] public string? Reason { get; init; }

    /// <summary>The dates as a cron expression; null when it has an interval.</summary>
    [Id(7)] public string? Cron { get; init; }

    /// <summary>The interval, such as <c>15m</c>; null when it has a cron expression.</summary>
    [Id(8)] public string? Every { get; init; }

    /// <summary>From when on the interval is counted; null with a cron expression.</summary>
    [Id(9)] public DateTimeOffset? Anchor { get; init; }

    /// <summary>The IANA time zone of the cron expression and the quiet hours.</summary>
    [Id(10)] public string TimeZone { get; init; } = "UTC";

    /// <summary>When nothing is started: <c>sat-sun</c>, <c>mon-fri 09:00-17:00</c>, <c>2026-12-24..2027-01-02</c>.</summary>
    [Id(11)] public ImmutableArray<string> Quiet { get; init; } = [];

    /// <summary>By how much a run may start after its date, so that many schedules of one date do not start at once; null for not at all.</summary>
    [Id(12)] public string? Jitter { get; init; }

    /// <summary>What becomes of dates that passed while no host ran.</summary>
    [Id(13)] public ScheduleCatchUp CatchUp { get; init; }

    /// <summary>With <c>catch_up: once</c>: how late the run may be.</summary>
    [Id(14)] public string? MaxLateness { get; init; }

    /// <summary>What becomes of a date at which an earlier run has not ended.</summary>
    [Id(15)] public ScheduleOverlap Overlap { get; init; }

    /// <summary>Who paused it and why; null while it is active.</summary>
    [Id(16)] public SchedulePause? Paused { get; init; }

    /// <summary>The person who saved it last: the runs are his, so he cannot approve them.</summary>
    [Id(17)] public string Owner { get; init; } = "";

    /// <summary>Changes whenever somebody saves, pauses or resumes it; a change may name the version that it replaces.</summary>
    [Id(18)] public long Version { get; init; }

    /// <summary>When it was changed last.</summary>
    [Id(19)] public DateTimeOffset UpdatedAt { get; init; }

    /// <summary>Who changed it last.</summary>
    [Id(20)] public string UpdatedBy { get; init; } = "";

    /// <summary>How many starts in a row were refused.</summary>
    [Id(21)] public int RefusedInARow { get; init; }

    /// <summary>Its last run, or the last start that was refused; null before the first.</summary>
    [Id(22)] public ScheduleRun? LastRun { get; init; }

    /// <summary>When it starts next: the first date in lists, ten of a single schedule. Empty while it is paused.</summary>
    [Id(23)] public ImmutableArray<ScheduleDate> Next { get; init; } = [];

    /// <summary>
    /// How the cron expression is read when it restricts both the day of month and the day of week; null when it does not, or as <see
    /// cref="CronDays.Both"/>, by which releases before read them.
    /// </summary>
    [Id(24)] public CronDays? CronDays { get; init; }

    /// <summary>Whether only the steps run that are proven to read: a check that the runbook still fits.</summary>
    [Id(25), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool OnlyReads { get; init; }
}

/// <summary>Which days a cron expression means that names days of the month and days of the week.</summary>
[GenerateSerializer, Alias("cavra.cron-days")]
[JsonConverter(typeof(SnakeCaseEnumConverter<CronDays>))]
public enum CronDays
{
    /// <summary>Those that fit either of them, as in a crontab.</summary>
    Either,

    /// <summary>Only those that fit both.</summary>
    Both,
}

/// <summary>A date at which a schedule starts.</summary>
/// <param name="At">The date, jitter included.</param>
/// <param name="Local">The same on the clocks of the schedule's time zone, with their offset.</param>
[GenerateSerializer, Alias("cavra.schedule-date"), Immutable]
public sealed record ScheduleDate(DateTimeOffset At, string Local);

/// <summary>Who paused a schedule.</summary>
/// <param name="By">The person or account.</param>
/// <param name="At">When.</param>
/// <param name="Reason">Why.</param>
[GenerateSerializer, Alias("cavra.schedule-pause"), Immutable]
public sealed record SchedulePause(string By, DateTimeOffset At, string Reason);

/// <summary>What becomes of dates that passed while no host ran.</summary>
[GenerateSerializer, Alias("cavra.schedule-catch-up")]
[JsonConverter(typeof(SnakeCaseEnumConverter<ScheduleCatchUp>))]
public enum ScheduleCatchUp
{
    /// <summary>They are left out.</summary>
    Skip,

    /// <summary>One run makes good for all of them.</summary>
    Once,
}

/// <summary>What becomes of a date at which an earlier run has not ended: a schedule never has two runs at once.</summary>
[GenerateSerializer, Alias("cavra.schedule-overlap")]
[JsonConverter(typeof(SnakeCaseEnumConverter<ScheduleOverlap>))]
public enum ScheduleOverlap
{
    /// <summary>It is left out.</summary>
    Skip,
}
