using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hooks;

/// <summary>The system that calls a webhook. It determines the signature scheme and the body format of deliveries.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<HookKind>))]
public enum HookKind
{
    /// <summary>Prometheus Alertmanager.</summary>
    Alertmanager,

    /// <summary>Grafana Alerting's webhook contact point.</summary>
    Grafana,

    /// <summary>PagerDuty's webhooks, version 3.</summary>
    Pagerduty,

    /// <summary>Opsgenie's webhook integration.</summary>
    Opsgenie,

    /// <summary>Jira's webhooks for issues.</summary>
    Jira,

    /// <summary>A ServiceNow business rule that sends an incident.</summary>
    Servicenow,

    /// <summary>Any system that can send signed JSON.</summary>
    Generic,
}

/// <summary>A webhook that receives alerts, with the rules that turn those alerts into runs.</summary>
public sealed record Hook : IVersioned
{
    public const int MaxNameLength = 64;

    public const int MaxHooksPerTenant = 200;

    /// <summary>The last segment of the webhook URL. It is random so that it cannot be guessed from the name.</summary>
    public required string HookId { get; init; }

    /// <summary>The webhook's name, unique within the tenant.</summary>
    public required string Name { get; init; }

    /// <summary>The system that calls the webhook.</summary>
    public required HookKind Kind { get; init; }

    /// <summary>The path that receives deliveries, relative to the API's base URL.</summary>
    public string Path => "/hooks/" + HookId;

    /// <summary>The routing rules, in evaluation order.</summary>
    public ImmutableArray<HookRule> Rules { get; init; } = [];

    /// <summary>The maximum number of runs that the webhook starts per minute.</summary>
    public int StartsPerMinute { get; init; } = 10;

    /// <summary>The maximum number of the webhook's runs that can be active at the same time.</summary>
    public int LiveRuns { get; init; } = 20;

    /// <summary>The user who last saved the webhook. Runs start on this user's behalf, so this user cannot approve them.</summary>
    public string Owner { get; init; } = "";

    /// <summary>The version number, which increases with every change.</summary>
    public long Version { get; init; }

    /// <summary>When the webhook was last updated.</summary>
    public DateTimeOffset UpdatedAt { get; init; }

    /// <summary>The user who last updated the webhook.</summary>
    public string UpdatedBy { get; init; } = "";

    /// <summary>The number of queued alerts.</summary>
    public int Waiting { get; init; }

    /// <summary>The owning tenant. Not included in API responses.</summary>
    [JsonIgnore]
    public TenantId Tenant { get; init; }

    /// <summary>
    /// Returns true if the text starts with a letter or digit and contains only letters, digits, dots, hyphens and underscores.
    /// </summary>
    public static bool IsValidName(string text) =>
        text.Length is > 0 and <= MaxNameLength && char.IsAsciiLetterOrDigit(text[0])
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');
}

/// <summary>A webhook together with its stored secret.</summary>
/// <param name="Secret">The encrypted or hashed secret, never plaintext.</param>
public sealed record StoredHook(Hook Hook, byte[] Secret) : IRegistryItem<StoredHook>
{
    /// <inheritdoc/>
    public string Name => Hook.Name;

    /// <inheritdoc/>
    public long Version => Hook.Version;

    /// <inheritdoc/>
    public DateTimeOffset UpdatedAt => Hook.UpdatedAt;

    /// <inheritdoc/>
    public string UpdatedBy => Hook.UpdatedBy;

    /// <inheritdoc/>
    public StoredHook WithUpdateMetadata(TenantId tenant, long version, DateTimeOffset at, string by) =>
        this with { Hook = Hook with { Tenant = tenant, Version = version, UpdatedAt = at, UpdatedBy = by } };
}
