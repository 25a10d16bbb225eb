using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Schedules;

/// <summary>An entry in a schedule's history: a run, a refused start, or one or more skipped run times.</summary>
[GenerateSerializer, Alias("cavra.schedule-run"), Immutable]
public sealed record ScheduleRun
{
    /// <summary>When the schedule processed the run time.</summary>
    [Id(0)] public required DateTimeOffset At { get; init; }

    /// <summary>Whether the run was started, refused or skipped.</summary>
    [Id(1)] public required ScheduleOutcome Outcome { get; init; }

    /// <summary>The scheduled run time; null for a manual run.</summary>
    [Id(2)] public DateTimeOffset? DueAt { get; init; }

    /// <summary>The last scheduled run time, if the entry covers several.</summary>
    [Id(3)] public DateTimeOffset? LastDueAt { get; init; }

    /// <summary>The number of run times that the entry covers. A value of 1,000 means 1,000 or more.</summary>
    [Id(4)] public int Count { get; init; } = 1;

    /// <summary>
    /// The reason no run started: <c>overlap</c>, <c>quiet_hours</c>, <c>paused</c>, <c>late</c>, <c>already_ran</c>, or the error code of a
    /// refusal.
    /// </summary>
    [Id(5)] public string? Code { get; init; }

    /// <summary>A human-readable version of the reason.</summary>
    [Id(6)] public string? Detail { get; init; }

    /// <summary>The run that was started or, for an overlap, the run that was still active.</summary>
    [Id(7)] public SessionId? SessionId { get; init; }

    /// <summary>The current state of the run.</summary>
    [Id(8)] public SessionState? State { get; init; }

    /// <summary>The user who started the run manually.</summary>
    [Id(9)] public string? By { get; init; }
}

/// <summary>The result of a scheduled run time.</summary>
[GenerateSerializer, Alias("cavra.schedule-outcome")]
[JsonConverter(typeof(SnakeCaseEnumConverter<ScheduleOutcome>))]
public enum ScheduleOutcome
{
    /// <summary>A run started.</summary>
    Started,

    /// <summary>The start was refused by the same checks that apply to every run.</summary>
    Refused,

    /// <summary>The schedule skipped the run time.</summary>
    HeldBack,
}

/// <summary>The reasons for which a schedule skips a run time.</summary>
public static class ScheduleSkipReasons
{
    public const string Overlap = "overlap", QuietHours = "quiet_hours", Paused = "paused", Late = "late", AlreadyRan = "already_ran";
}
