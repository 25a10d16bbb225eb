using System.Text.Json.Serialization;
using Cavra.Actors.Identity;

namespace Cavra.Actors.OnCall;

/// <summary>Who is on call. Answered from memory by the last known schedules; their sources are read in the background.</summary>
public interface IOnCallSchedules
{
    /// <summary>Rises when somebody else is on call.</summary>
    long Version { get; }

    /// <summary>The roles (<see cref="OnCallRole"/>) that a person holds now.</summary>
    ImmutableArray<string> RolesOf(TenantId tenant, string person);

    /// <summary>A tenant's schedules, by name.</summary>
    ImmutableArray<OnCallNow> Of(TenantId tenant);
}

/// <summary>A schedule and who is on call by it now.</summary>
/// <param name="Schedule">Its name, as quorums say it: on-call(NAME).</param>
/// <param name="People">Subjects on call; none when nobody is.</param>
/// <param name="Until">When that changes; null when that is not known.</param>
/// <param name="ReadAt">When its source answered last; null when it has not yet.</param>
[GenerateSerializer, Alias("cavra.on-call-now"), Immutable]
public sealed record OnCallNow(string Schedule, ImmutableArray<string> People, DateTimeOffset? Until, DateTimeOffset? ReadAt)
{
    /// <summary>Why the last known schedule counts: what is wrong with its source.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Problem { get; init; }
}
