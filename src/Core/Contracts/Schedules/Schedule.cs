using System.Text.Json.Serialization;
using Cavra.Actors.Grants;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Schedules;

/// <summary>A recurring trigger for a runbook: what it starts, when it runs, and its current status.</summary>
[GenerateSerializer, Alias("cavra.schedule"), Immutable]
public sealed record Schedule : IVersioned
{
    public const int MaxNameLength = 64;

    public const int MaxPerTenant = 1000;

    /// <summary>The schedule's name, unique within the tenant.</summary>
    [Id(0)] public required string Name { get; init; }

    /// <summary>The runbook to start. Each run uses the newest version.</summary>
    [Id(1)] public required string RunbookId { get; init; }

    /// <summary>The ticket for the schedule's runs.</summary>
    [Id(2)] public required string TicketId { get; init; }

    /// <summary>The environment profile; null to use the strictest profile of the runbook's only environment.</summary>
    [Id(3)] public EnvironmentProfile? EnvironmentProfile { get; init; }

    /// <summary>The approval mode; null to use the policy's default.</summary>
    [Id(4)] public ValidationMode? ValidationMode { get; init; }

    /// <summary>The runbook's inputs by name.</summary>
    [Id(5)] public ScheduleInputs Inputs { get; init; } = ScheduleInputs.None;

    /// <summary>The reason for the runs, shown to approvers.</summary>
    [Id(6)] public string? Reason { get; init; }

    /// <summary>The cron expression; null if the schedule uses an interval.</summary>
    [Id(7)] public string? Cron { get; init; }

    /// <summary>The interval, such as <c>15m</c>; null if the schedule uses a cron expression.</summary>
    [Id(8)] public string? Every { get; init; }

    /// <summary>The time from which intervals are counted; null if the schedule uses a cron expression.</summary>
    [Id(9)] public DateTimeOffset? Anchor { get; init; }

    /// <summary>The IANA time zone of the cron expression and the quiet hours.</summary>
    [Id(10)] public string TimeZone { get; init; } = "UTC";

    /// <summary>
    /// Quiet hours during which no run starts, such as <c>sat-sun</c>, <c>mon-fri 09:00-17:00</c> or <c>2026-12-24..2027-01-02</c>.
    /// </summary>
    [Id(11)] public ImmutableArray<string> Quiet { get; init; } = [];

    /// <summary>
    /// The maximum delay added to each run time, so that schedules due at the same time do not all start together; null for no delay.
    /// </summary>
    [Id(12)] public string? Jitter { get; init; }

    /// <summary>How to handle run times that were missed while no server was running.</summary>
    [Id(13)] public ScheduleCatchUp CatchUp { get; init; }

    /// <summary>With <c>catch_up: once</c>, the maximum delay after which a missed run is still started.</summary>
    [Id(14)] public string? MaxLateness { get; init; }

    /// <summary>How to handle a run time that arrives while the previous run is still active.</summary>
    [Id(15)] public ScheduleOverlap Overlap { get; init; }

    /// <summary>Who paused the schedule and why; null if the schedule is active.</summary>
    [Id(16)] public SchedulePause? Paused { get; init; }

    /// <summary>The user who last saved the schedule. Runs start on this user's behalf, so this user cannot approve them.</summary>
    [Id(17)] public string Owner { get; init; } = "";

    /// <summary>
    /// The version number, which changes whenever the schedule is saved, paused or resumed. An update can specify the version that it
    /// expects to replace.
    /// </summary>
    [Id(18)] public long Version { get; init; }

    /// <summary>When the schedule was last updated.</summary>
    [Id(19)] public DateTimeOffset UpdatedAt { get; init; }

    /// <summary>The user who last updated the schedule.</summary>
    [Id(20)] public string UpdatedBy { get; init; } = "";

    /// <summary>The number of consecutive refused starts.</summary>
    [Id(21)] public int RefusedInARow { get; init; }

    /// <summary>The most recent run or refused start; null before the first.</summary>
    [Id(22)] public ScheduleRun? LastRun { get; init; }

    /// <summary>
    /// The upcoming run times: one in lists, and ten when a single schedule is requested. Empty while the schedule is paused.
    /// </summary>
    [Id(23)] public ImmutableArray<ScheduleDate> Next { get; init; } = [];

    /// <summary>Where a run would start now, whether it would wait for approval, and who would be notified. Absent in lists.</summary>
    [Id(40), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public ScheduleOutlook? Outlook { get; init; }

    /// <summary>Why the schedule cannot run until someone acts, and what to do. Absent if nothing blocks it.</summary>
    [Id(1330), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public ScheduleBlock? Blocked { get; init; }

    /// <summary>In lists, whether a standing approval covers the runs. Absent if they need none, or the policy allows none.</summary>
    [Id(560), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public GrantOffer? GrantOffer { get; init; }

    /// <summary>
    /// How to interpret a cron expression that restricts both the day of month and the day of week. Null if the expression does not
    /// restrict both, or to use <see cref="CronDays.Both"/> as earlier releases did.
    /// </summary>
    [Id(24)] public CronDays? CronDays { get; init; }

    /// <summary>Whether to run only the steps that are proven to be read-only, as a check that the runbook still works.</summary>
    [Id(25), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool OnlyReads { get; init; }

    /// <summary>Whether changes can run with the default ticket, because the schedule was stored before release 1.0.0.</summary>
    [Id(530), JsonIgnore] public bool IsTicketAccepted { get; init; }
}

/// <summary>How to interpret a cron expression that restricts both the day of month and the day of week.</summary>
[GenerateSerializer, Alias("cavra.cron-days")]
[JsonConverter(typeof(SnakeCaseEnumConverter<CronDays>))]
public enum CronDays
{
    /// <summary>A day must match either field, as in crontab.</summary>
    Either,

    /// <summary>A day must match both fields.</summary>
    Both,
}

/// <summary>An upcoming run time of a schedule.</summary>
/// <param name="At">The run time, including jitter.</param>
/// <param name="Local">The same time in the schedule's time zone, with its UTC offset.</param>
[GenerateSerializer, Alias("cavra.schedule-date"), Immutable]
public sealed record ScheduleDate(DateTimeOffset At, string Local);

/// <summary>Records who paused a schedule and why.</summary>
/// <param name="By">The user or service account that paused the schedule.</param>
/// <param name="At">When the schedule was paused.</param>
/// <param name="Reason">The reason for the pause.</param>
[GenerateSerializer, Alias("cavra.schedule-pause"), Immutable]
public sealed record SchedulePause(string By, DateTimeOffset At, string Reason);

/// <summary>How a schedule handles run times that were missed while no server was running.</summary>
[GenerateSerializer, Alias("cavra.schedule-catch-up")]
[JsonConverter(typeof(SnakeCaseEnumConverter<ScheduleCatchUp>))]
public enum ScheduleCatchUp
{
    /// <summary>Skip the missed run times.</summary>
    Skip,

    /// <summary>Start a single run for all missed run times.</summary>
    Once,
}

/// <summary>
/// How a schedule handles a run time that arrives while its previous run is still active. A schedule never has two active runs.
/// </summary>
[GenerateSerializer, Alias("cavra.schedule-overlap")]
[JsonConverter(typeof(SnakeCaseEnumConverter<ScheduleOverlap>))]
public enum ScheduleOverlap
{
    /// <summary>Skip the run time.</summary>
    Skip,
}
