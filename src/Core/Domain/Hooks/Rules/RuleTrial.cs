using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks.Rules;

/// <summary>Whether a rule fits an alert.</summary>
/// <param name="Rule">The rule's name.</param>
/// <param name="Fits">Whether all of its conditions hold.</param>
public sealed record RuleTrial(string Rule, bool Fits)
{
    /// <summary>The first condition that does not hold.</summary>
    public HookCondition? Failed { get; init; }

    /// <summary>What the alert has there; null for nothing.</summary>
    public string? Value { get; init; }

    /// <summary>The same for people.</summary>
    public string? Detail { get; init; }
}
