using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hooks;

/// <summary>What delivers to a hook; decides how a delivery is signed and which shape its body has.</summary>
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

    /// <summary>Anything that can sign JSON.</summary>
    Generic,
}

/// <summary>An address that alerts are delivered to, and the rules by which they start runs.</summary>
public sealed record Hook : IVersioned
{
    /// <summary>Most characters of a name.</summary>
    public const int MaxName = 64;

    /// <summary>Most hooks of a tenant.</summary>
    public const int MaxHooks = 200;

    /// <summary>The last part of its address: random, so that a name says nothing about it.</summary>
    public required string HookId { get; init; }

    /// <summary>Its name; unique within the tenant.</summary>
    public required string Name { get; init; }

    /// <summary>What delivers to it.</summary>
    public required HookKind Kind { get; init; }

    /// <summary>Where deliveries are sent to, below the API's address.</summary>
    public string Path => "/hooks/" + HookId;

    /// <summary>The rules, in the order in which they are tried.</summary>
    public ImmutableArray<HookRule> Rules { get; init; } = [];

    /// <summary>Most runs that it starts within a minute.</summary>
    public int StartsPerMinute { get; init; } = 10;

    /// <summary>Most of its runs that are live at once.</summary>
    public int LiveRuns { get; init; } = 20;

    /// <summary>The person on whose behalf it starts runs: who saved it last. He may not approve them.</summary>
    public string Owner { get; init; } = "";

    /// <summary>Rises with every change.</summary>
    public long Version { get; init; }

    /// <summary>When it was changed last.</summary>
    public DateTimeOffset UpdatedAt { get; init; }

    /// <summary>Who changed it last.</summary>
    public string UpdatedBy { get; init; } = "";

    /// <summary>How many of its alerts wait for their turn.</summary>
    public int Waiting { get; init; }

    /// <summary>Whose it is; not part of the answer.</summary>
    [JsonIgnore]
    public TenantId Tenant { get; init; }

    /// <summary>Whether a text may be a name: a letter or digit first, then letters, digits, dot, dash, underscore.</summary>
    public static bool IsName(string text) =>
        text.Length is > 0 and <= MaxName && char.IsAsciiLetterOrDigit(text[0])
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');
}

/// <summary>A hook with its secret as it is stored: sealed or hashed, never plain.</summary>
/// <param name="Hook">The hook.</param>
/// <param name="Secret">The stored form of its secret.</param>
public sealed record StoredHook(Hook Hook, byte[] Secret) : INamed<StoredHook>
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
    public StoredHook Stamped(TenantId tenant, long version, DateTimeOffset at, string by) =>
        this with { Hook = Hook with { Tenant = tenant, Version = version, UpdatedAt = at, UpdatedBy = by } };
}
