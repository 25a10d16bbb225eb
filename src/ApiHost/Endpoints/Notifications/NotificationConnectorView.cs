using System.Text.Json.Serialization;
using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Notifications;

/// <summary>A notification channel. Secrets and URL paths are never included.</summary>
internal sealed record NotificationConnectorView : IVersioned
{
    /// <summary>The channel's name.</summary>
    public required string Name { get; init; }

    /// <summary>The channel's type, such as <c>slack</c> or <c>pagerduty</c>.</summary>
    public required string Type { get; init; }

    /// <summary>The host name that notifications are sent to.</summary>
    public required string Host { get; init; }

    /// <summary>Whether the channel is enabled.</summary>
    public required bool Enabled { get; init; }

    /// <summary>Whether the channel is defined in the server's configuration file. It then serves all tenants, and is read-only here.</summary>
    public required bool Configured { get; init; }

    /// <summary>The events that the channel sends.</summary>
    public required ImmutableArray<string> Events { get; init; }

    /// <summary>Whether the channel was added without a list of events. Failed ad hoc reads are then not reported.</summary>
    public required bool DefaultEvents { get; init; }

    /// <summary>The environments that the channel reports on; empty for all.</summary>
    public required ImmutableArray<TargetEnvironment> Environments { get; init; }

    /// <summary>The runbooks that the channel reports on; empty for all.</summary>
    public required ImmutableArray<string> Runbooks { get; init; }

    /// <summary>The owners whose runbooks the channel reports on; empty for all.</summary>
    public required ImmutableArray<string> Owners { get; init; }

    /// <summary>The groups whose restricted runs the channel reports in full.</summary>
    public ImmutableArray<string> Teams { get; init; } = [];

    /// <summary>Whether the events of runs that are restricted to other teams are left out, instead of announced without details.</summary>
    public bool OnlyTeams { get; init; }

    /// <summary>Why a test notification cannot be sent, or null if it can.</summary>
    public string? UntestableReason { get; init; }

    /// <summary>
    /// The number of the tenant's notifications that are waiting to be delivered. After a removal, the number that it marked as failed.
    /// </summary>
    public required int Pending { get; init; }

    /// <summary>The number of the tenant's notifications that failed permanently.</summary>
    public required int Failed { get; init; }

    /// <summary>When a notification of the tenant was last delivered. Delivered notifications are kept for 7 days.</summary>
    public DateTimeOffset? LastDeliveredAt { get; init; }

    /// <summary>The version number, which changes with every save; 0 for a channel from the configuration file.</summary>
    public required long Version { get; init; }

    /// <summary>In the response to a save, the filter values that match no runbook. Otherwise empty.</summary>
    public ImmutableArray<string> Warnings { get; init; } = [];

    /// <summary>The settings that an edit starts from. Only the response for one added channel has them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ChannelSettings? Saved { get; init; }

    public static NotificationConnectorView Create(ConnectorDescription channel, IReadOnlyList<DeliveryCounts> counts)
    {
        var subscription = channel.Subscription;
        var count = counts.FirstOrDefault(c => c.Connector == subscription.Queue);
        return new()
        {
            Name = channel.Name,
            Type = channel.Type,
            Host = channel.Host,
            Enabled = channel.Enabled,
            Configured = channel.Version is null,
            Events = subscription.Events,
            DefaultEvents = subscription.SkipsAdHocFailures,
            Environments = subscription.Filter.Environments,
            Runbooks = subscription.Filter.Runbooks,
            Owners = subscription.Filter.Owners,
            Teams = channel.Teams,
            OnlyTeams = channel.OnlyTeams,
            UntestableReason = channel.UntestableReason,
            Pending = count?.Pending ?? 0,
            Failed = count?.Failed ?? 0,
            LastDeliveredAt = count?.LastDeliveredAt,
            Version = channel.Version ?? 0,
        };
    }
}
