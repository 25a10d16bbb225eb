using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy;

/// <summary>The result of choosing a preset.</summary>
/// <param name="Preset">The chosen preset.</param>
/// <param name="State">Whether the preset is active or waits for a second admin.</param>
/// <param name="Proposal">The proposal that records the change, without its texts. Null if nothing changed.</param>
public sealed record PresetChoice(string Preset, PresetChoiceState State, PolicyProposal? Proposal)
{
    /// <summary>Other effects of the switch, and the workers that do not accept the preset.</summary>
    public ImmutableArray<string> Warnings { get; init; } = [];
}

/// <summary>What choosing a preset did.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<PresetChoiceState>))]
public enum PresetChoiceState
{
    /// <summary>The preset was active already.</summary>
    Unchanged,

    /// <summary>The preset is now active. This was the first choice in a new tenant.</summary>
    Active,

    /// <summary>Another admin must accept the proposal.</summary>
    Proposed,
}
