using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks.Rules;

/// <summary>The result of testing a rule against an alert.</summary>
/// <param name="Rule">The rule's name.</param>
/// <param name="Fits">Whether the alert satisfies all of the rule's conditions.</param>
public sealed record RuleTrial(string Rule, bool Fits)
{
    /// <summary>The first condition that the alert does not satisfy.</summary>
    public HookCondition? Failed { get; init; }

    /// <summary>The alert's value at the failed condition's pointer, or null if it is missing.</summary>
    public string? Value { get; init; }

    /// <summary>A human-readable explanation of the failed condition.</summary>
    public string? Detail { get; init; }
}
