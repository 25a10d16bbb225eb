namespace Cavra.Actors.Schedules;

/// <summary>Why a schedule cannot run until someone acts.</summary>
/// <param name="Schedule">The schedule's name.</param>
/// <param name="Reason">The missing runbook, owner, approvers or standing approval.</param>
/// <param name="Remedy">What lets it run again.</param>
[GenerateSerializer, Alias("cavra.schedule-block"), Immutable]
public sealed record ScheduleBlock(string Schedule, string Reason, string Remedy);
