using Cavra.Actors.Wire;

namespace Cavra.Actors.Schedules;

/// <summary>The result of a schedule command: the updated schedule or a refusal.</summary>
/// <param name="Schedule">The schedule; after a deletion, its last state.</param>
/// <param name="Refusal">The reason nothing was changed.</param>
/// <param name="IsNew">Whether the schedule was created.</param>
/// <param name="Run">The run that was started manually.</param>
[GenerateSerializer, Alias("cavra.schedule-reply"), Immutable]
public sealed record ScheduleReply(Schedule? Schedule, Refusal? Refusal = null, bool IsNew = false, ScheduleRun? Run = null);
