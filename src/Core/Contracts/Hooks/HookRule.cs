using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hooks;

/// <summary>The action to take on a run when the alert that started it is resolved.</summary>
[GenerateSerializer, Alias("cavra.on-resolved")]
[JsonConverter(typeof(SnakeCaseEnumConverter<OnResolved>))]
public enum OnResolved
{
    /// <summary>Record the resolution and let the run continue.</summary>
    Note,

    /// <summary>Cancel the run if it is waiting for a worker or an approval.</summary>
    Cancel,
}

/// <summary>A rule that maps matching alerts to a run. Text fields can be templates (docs/guides/webhooks.md).</summary>
public sealed record HookRule
{
    /// <summary>The rule's name, as shown in delivery records.</summary>
    public required string Name { get; init; }

    /// <summary>The conditions that an alert must all meet. A rule without conditions matches every alert.</summary>
    public ImmutableArray<HookCondition> When { get; init; } = [];

    /// <summary>The run's ticket.</summary>
    public required string Ticket { get; init; }

    /// <summary>The runbook ID; derived from the ticket when absent.</summary>
    public string? Runbook { get; init; }

    /// <summary>The environment profile; derived from the runbook when absent.</summary>
    public string? EnvironmentProfile { get; init; }

    /// <summary>The runbook's inputs by name.</summary>
    public ImmutableSortedDictionary<string, JsonElement> Inputs { get; init; } = ImmutableSortedDictionary<string, JsonElement>.Empty;

    /// <summary>The action to take when the alert is resolved.</summary>
    public OnResolved OnResolved { get; init; }
}

/// <summary>A condition on one value in an alert. Exactly one of the tests must be specified.</summary>
/// <param name="Pointer">A JSON pointer (RFC 6901) to the value in the alert.</param>
public sealed record HookCondition(string Pointer)
{
    /// <summary>The value must equal this string.</summary>
    [JsonPropertyName("equals")]
    public string? EqualTo { get; init; }

    /// <summary>The value must equal one of these strings.</summary>
    public ImmutableArray<string>? OneOf { get; init; }

    /// <summary>The whole value must match this regular expression; its named groups can be used in templates.</summary>
    public string? Pattern { get; init; }

    /// <summary>True if the value must be present; false if it must be absent.</summary>
    public bool? Exists { get; init; }
}
