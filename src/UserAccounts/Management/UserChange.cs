using Cavra.Actors.Schedules;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.UserAccounts.Management;

/// <summary>An admin's request to change a user.</summary>
public sealed record UserChange(UserAction Action, string Name)
{
    /// <summary>Null keeps the display name, and an empty string removes it.</summary>
    public string? DisplayName { get; init; }

    /// <summary>The roles and groups to add.</summary>
    public ImmutableArray<string> Added { get; init; } = [];

    /// <summary>The roles and groups to remove.</summary>
    public ImmutableArray<string> Removed { get; init; } = [];

    public string? ProviderSubject { get; init; }

    /// <summary>Begins or ends the rule for a team of two, for both of its members. Null keeps it.</summary>
    public bool? TeamOfTwo { get; init; }

    public string? Reason { get; init; }
}

/// <summary>The outcome of a change to a user.</summary>
/// <param name="User">The changed user, or null if the change waits for a second admin.</param>
/// <param name="Proposal">The proposal that a second admin must accept, or null if the change was applied.</param>
/// <param name="Ended">The runs, proposals, break-glass requests, tokens, grants and votes that disabling the user ended.</param>
public sealed record UserChangeOutcome(BuiltInUser? User, UserProposal? Proposal, ImmutableArray<string> Ended)
{
    /// <summary>After disabling a user: the runs that continue, because they have begun to make changes.</summary>
    public ImmutableArray<long> ContinuingRuns { get; init; } = [];

    /// <summary>After disabling a user: the schedules that are blocked now.</summary>
    public ImmutableArray<ScheduleBlock> BlockedSchedules { get; init; } = [];
}

/// <summary>The identity provider that runs beside built-in accounts.</summary>
/// <param name="Issuer">Null if there is none.</param>
public sealed record ExternalProvider(string? Issuer);
