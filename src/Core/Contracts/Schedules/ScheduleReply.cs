using Cavra.Actors.Wire;

namespace Cavra.Actors.Schedules;

/// <summary>How a change of a schedule went: a refusal, or the schedule as it is now.</summary>
/// <param name="Schedule">The schedule; for a removal as it was.</param>
/// <param name="Refusal">Why nothing was changed.</param>
/// <param name="IsNew">Whether it was added.</param>
/// <param name="Run">The run that was started by hand.</param>
[GenerateSerializer, Alias("cavra.schedule-reply"), Immutable]
public sealed record ScheduleReply(Schedule? Schedule, Refusal? Refusal = null, bool IsNew = false, ScheduleRun? Run = null);
