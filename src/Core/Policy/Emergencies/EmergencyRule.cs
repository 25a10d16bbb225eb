using Cavra.Actors.Policy.Requirements;

namespace Cavra.Actors.Policy.Emergencies;

/// <summary>
/// A policy rule that lets an on-call engineer make certain changes without a second approver. If the policy has no such rule, emergency
/// changes are disabled.
/// </summary>
internal sealed record EmergencyRule
{
    /// <summary>The rule's ID in the policy file.</summary>
    public required string Id { get; init; }

    /// <summary>The on-call schedule that the requester must be on call for.</summary>
    public required string OnCallSchedule { get; init; }

    /// <summary>The condition that selects the covered steps. It must match every mutating step.</summary>
    public required RequirementCondition When { get; init; }

    /// <summary>The maximum number of hosts that the run may change.</summary>
    public required int MaxHosts { get; init; }

    /// <summary>The rule's line number in the policy file.</summary>
    public required int Line { get; init; }
}
