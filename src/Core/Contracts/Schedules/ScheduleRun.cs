using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Schedules;

/// <summary>A line of a schedule's history: a run, a start that was refused, or dates that were held back.</summary>
[GenerateSerializer, Alias("cavra.schedule-run"), Immutable]
public sealed record ScheduleRun
{
    /// <summary>When it was decided.</summary>
    [Id(0)] public required DateTimeOffset At { get; init; }

    /// <summary>What came of it.</summary>
    [Id(1)] public required ScheduleOutcome Outcome { get; init; }

    /// <summary>For which date; null when somebody ran it by hand.</summary>
    [Id(2)] public DateTimeOffset? DueAt { get; init; }

    /// <summary>The last date, when the line stands for several.</summary>
    [Id(3)] public DateTimeOffset? LastDueAt { get; init; }

    /// <summary>How many dates the line stands for; 1,000 stands for that many or more.</summary>
    [Id(4)] public int Count { get; init; } = 1;

    /// <summary>Why there is no run: <c>overlap</c>, <c>quiet_hours</c>, <c>paused</c>, <c>late</c>, or the code of the refusal.</summary>
    [Id(5)] public string? Code { get; init; }

    /// <summary>The same for people.</summary>
    [Id(6)] public string? Detail { get; init; }

    /// <summary>The run; for an overlap the one that had not ended.</summary>
    [Id(7)] public SessionId? SessionId { get; init; }

    /// <summary>How the run stands.</summary>
    [Id(8)] public SessionState? State { get; init; }

    /// <summary>Who ran it by hand.</summary>
    [Id(9)] public string? By { get; init; }
}

/// <summary>What came of a schedule's date.</summary>
[GenerateSerializer, Alias("cavra.schedule-outcome")]
[JsonConverter(typeof(SnakeCaseEnumConverter<ScheduleOutcome>))]
public enum ScheduleOutcome
{
    /// <summary>A run started.</summary>
    Started,

    /// <summary>The start was refused, as it would have been for anybody.</summary>
    Refused,

    /// <summary>The schedule itself held it back.</summary>
    HeldBack,
}

/// <summary>Why a schedule holds dates back.</summary>
public static class ScheduleHold
{
#pragma warning disable CS1591 // Wire names; docs/guides/schedules.md says what each means.
    public const string Overlap = "overlap", QuietHours = "quiet_hours", Paused = "paused", Late = "late";
#pragma warning restore CS1591
}
