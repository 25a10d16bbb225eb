using System.Text.Json.Serialization;
using Cavra.Actors.Identity;

namespace Cavra.Actors.OnCall;

/// <summary>
/// Reports who is on call. Queries use the last known schedules in memory; the schedule providers are polled in the background.
/// </summary>
public interface IOnCallDirectory
{
    /// <summary>A counter that increases whenever the set of on-call people changes.</summary>
    long Version { get; }

    /// <summary>Returns the on-call roles (<see cref="OnCallRole"/>) that a person currently has.</summary>
    ImmutableArray<string> GetOnCallRoles(TenantId tenant, string person);

    /// <summary>Returns the tenant's on-call schedules, ordered by name.</summary>
    ImmutableArray<OnCallNow> GetSchedules(TenantId tenant);
}

/// <summary>An on-call schedule and the people who are currently on call.</summary>
/// <param name="Schedule">The schedule's name, as used in quorums: <c>on-call(NAME)</c>.</param>
/// <param name="People">The subjects who are on call; empty if no one is.</param>
/// <param name="Until">When the people on call next change; null if unknown.</param>
/// <param name="ReadAt">When the schedule's provider last responded; null if it has not responded yet.</param>
[GenerateSerializer, Alias("cavra.on-call-now"), Immutable]
public sealed record OnCallNow(string Schedule, ImmutableArray<string> People, DateTimeOffset? Until, DateTimeOffset? ReadAt)
{
    /// <summary>The provider error that explains why the last known schedule is being used.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Problem { get; init; }
}
