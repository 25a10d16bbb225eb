using System.Text.Json.Serialization;
using Cavra.Actors.Grants;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Schedules;

/// <summary>What would happen if a schedule started a run now, under the current runbook, policy and notification channels.</summary>
[GenerateSerializer, Alias("cavra.schedule-outlook"), Immutable]
public sealed record ScheduleOutlook
{
    /// <summary>The environment of the run; null if no plan can be built.</summary>
    [Id(0)] public TargetEnvironment? Environment { get; init; }

    /// <summary>The approvers that each approval of the run needs, such as <c>1 of approver</c>. Empty if the run needs no approval.</summary>
    [Id(1)] public required ImmutableArray<string> Approvals { get; init; }

    /// <summary>The channels that are notified of an approval request.</summary>
    [Id(2)] public required ImmutableArray<string> ApprovalChannels { get; init; }

    /// <summary>The channels that are notified if the run fails.</summary>
    [Id(3)] public required ImmutableArray<string> FailureChannels { get; init; }

    /// <summary>Why the run could not start; null if it could.</summary>
    [Id(4)] public string? Problem { get; init; }

    /// <summary>The command with which an admin adds a channel; null unless a failure or an approval request would reach nobody.</summary>
    [Id(5)] public string? NextCommand { get; init; }

    /// <summary>The standing approval that covers the runs, or how to request one. Null if none is needed or the policy allows none.</summary>
    [Id(330)] public GrantOffer? GrantOffer { get; init; }

    /// <summary>How long the steps can run, such as <c>5m per step</c>; null if no plan can be built.</summary>
    [Id(520)] public string? TimeLimit { get; init; }

    /// <summary>Whether the runs are denied until the schedule has a ticket (additive).</summary>
    [Id(1470), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool NeedsTicket { get; init; }
}
