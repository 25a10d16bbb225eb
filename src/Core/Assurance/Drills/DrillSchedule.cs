namespace Cavra.Actors.Assurance;

/// <summary>When rollback drills are due, and whom their notifications go to.</summary>
[GenerateSerializer, Alias("cavra.drill-schedule"), Immutable]
public sealed record DrillSchedule
{
    /// <summary>Its id, chosen by who stores it.</summary>
    [Id(0)] public required string ScheduleId { get; init; }

    /// <summary>For people.</summary>
    [Id(1)] public required string Title { get; init; }

    /// <summary>The team that answers for the drill; routes are named for it.</summary>
    [Id(2)] public required string Owner { get; init; }

    /// <summary>What is drilled; a free label.</summary>
    [Id(3)] public required string Environment { get; init; }

    /// <summary>daily, weekly, monthly or quarterly.</summary>
    [Id(4)] public required string Cadence { get; init; }

    /// <summary>When the next drill is due; null: one cadence after the last one.</summary>
    [Id(5)] public DateTimeOffset? NextDrillAt { get; init; }

    /// <summary>When the last drill was.</summary>
    [Id(6)] public DateTimeOffset? LastDrillAt { get; init; }

    /// <summary>Whom to notify; all configured providers when empty.</summary>
    [Id(7)] public ImmutableArray<string> Providers { get; init; } = [];

    /// <summary>When nobody is notified because of maintenance.</summary>
    [Id(8)] public ImmutableArray<TimeWindow> MaintenanceWindows { get; init; } = [];

    /// <summary>When the owner is not available.</summary>
    [Id(9)] public ImmutableArray<TimeWindow> OwnerCalendar { get; init; } = [];
}

/// <summary>A stretch of time; its end does not belong to it.</summary>
[GenerateSerializer, Alias("cavra.time-window"), Immutable]
public sealed record TimeWindow(DateTimeOffset Start, DateTimeOffset End)
{
    /// <summary>Whether a moment lies in it.</summary>
    public bool Holds(DateTimeOffset moment) => moment >= Start && moment < End;
}
