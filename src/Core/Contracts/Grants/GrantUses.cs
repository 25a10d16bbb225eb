using System.Text.Json.Serialization;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Grants;

/// <summary>The runs that a standing approval has approved.</summary>
/// <param name="Total">The number of runs since it was granted.</param>
/// <param name="Recent">The runs that count toward the rate limit, oldest first.</param>
[GenerateSerializer, Alias("cavra.grant-uses"), Immutable]
public sealed record GrantUses(int Total, ImmutableArray<GrantUse> Recent);

/// <summary>A run that a standing approval approved.</summary>
/// <param name="SessionId">The run's ID.</param>
/// <param name="At">When its first step was approved.</param>
[GenerateSerializer, Alias("cavra.grant-use"), Immutable]
public sealed record GrantUse(SessionId SessionId, DateTimeOffset At);

/// <summary>Why a grant stopped by itself.</summary>
/// <param name="State"><c>suspended</c> or <c>ended</c>.</param>
/// <param name="Reason">A sentence, such as <c>Run 42 failed.</c></param>
/// <param name="At">When it stopped.</param>
[GenerateSerializer, Alias("cavra.grant-stop"), Immutable]
public sealed record GrantStop(GrantState State, string Reason, DateTimeOffset At)
{
    /// <summary>Whether the approvers of a later run can resume the grant.</summary>
    [Id(560), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool CanResume { get; init; }

    /// <summary>The owner or approver whose removal ended the grant. Absent for other causes.</summary>
    [Id(1330), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? RemovedPerson { get; init; }
}
