using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hooks;

/// <summary>What happens to a rule's run when its alert is resolved.</summary>
[GenerateSerializer, Alias("cavra.on-resolved")]
[JsonConverter(typeof(SnakeCaseEnumConverter<OnResolved>))]
public enum OnResolved
{
    /// <summary>It is noted, and the run goes on.</summary>
    Note,

    /// <summary>A run that waits for a worker or an approval is cancelled.</summary>
    Cancel,
}

/// <summary>Which alerts start which run. Texts may be templates (docs/guides/webhooks.md).</summary>
public sealed record HookRule
{
    /// <summary>Its name in records.</summary>
    public required string Name { get; init; }

    /// <summary>Conditions that must all hold; without one every alert fits.</summary>
    public ImmutableArray<HookCondition> When { get; init; } = [];

    /// <summary>The run's ticket.</summary>
    public required string Ticket { get; init; }

    /// <summary>Id of the runbook; derived from the ticket when absent.</summary>
    public string? Runbook { get; init; }

    /// <summary>The environment profile; derived from the runbook when absent.</summary>
    public string? EnvironmentProfile { get; init; }

    /// <summary>The runbook's inputs by name.</summary>
    public ImmutableSortedDictionary<string, JsonElement> Inputs { get; init; } = ImmutableSortedDictionary<string, JsonElement>.Empty;

    /// <summary>What happens when the alert is resolved.</summary>
    public OnResolved OnResolved { get; init; }
}

/// <summary>A condition on one value of an alert: exactly one of its tests is given.</summary>
/// <param name="Pointer">Where the value is: a JSON pointer (RFC 6901) into the alert.</param>
public sealed record HookCondition(string Pointer)
{
    /// <summary>The value must be this text.</summary>
    [JsonPropertyName("equals")]
    public string? EqualTo { get; init; }

    /// <summary>The value must be one of these texts.</summary>
    public ImmutableArray<string>? OneOf { get; init; }

    /// <summary>The whole value must match this regular expression; its named groups can be used in templates.</summary>
    public string? Pattern { get; init; }

    /// <summary>The value must be there, or must not.</summary>
    public bool? Exists { get; init; }
}
