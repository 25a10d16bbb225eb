namespace Cavra.Actors.Assurance;

/// <summary>Specifies when rollback drills are due and which providers are notified.</summary>
[GenerateSerializer, Alias("cavra.drill-schedule"), Immutable]
public sealed record DrillSchedule
{
    /// <summary>The schedule's ID, chosen by the user who saves it.</summary>
    [Id(0)] public required string ScheduleId { get; init; }

    /// <summary>A human-readable title.</summary>
    [Id(1)] public required string Title { get; init; }

    /// <summary>The team responsible for the drill. Routes are attributed to this team.</summary>
    [Id(2)] public required string Owner { get; init; }

    /// <summary>A free-form label for the environment that the drill covers.</summary>
    [Id(3)] public required string Environment { get; init; }

    /// <summary><c>daily</c>, <c>weekly</c>, <c>monthly</c> or <c>quarterly</c>.</summary>
    [Id(4)] public required string Cadence { get; init; }

    /// <summary>When the next drill is due; null means one cadence interval after the last drill.</summary>
    [Id(5)] public DateTimeOffset? NextDrillAt { get; init; }

    /// <summary>When the last drill took place.</summary>
    [Id(6)] public DateTimeOffset? LastDrillAt { get; init; }

    /// <summary>The providers to notify; empty for all configured providers.</summary>
    [Id(7)] public ImmutableArray<string> Providers { get; init; } = [];

    /// <summary>Maintenance windows during which notifications are suppressed.</summary>
    [Id(8)] public ImmutableArray<TimeWindow> MaintenanceWindows { get; init; } = [];

    /// <summary>Periods during which the owner is unavailable and notifications are suppressed.</summary>
    [Id(9)] public ImmutableArray<TimeWindow> OwnerCalendar { get; init; } = [];
}

/// <summary>A time range with an inclusive start and an exclusive end.</summary>
[GenerateSerializer, Alias("cavra.time-window"), Immutable]
public sealed record TimeWindow(DateTimeOffset Start, DateTimeOffset End)
{
    public bool Contains(DateTimeOffset time) => time >= Start && time < End;
}
