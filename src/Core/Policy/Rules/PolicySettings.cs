namespace Cavra.Actors.Policy.Rules;

/// <summary>The settings that a preset consists of. The defaults are those of <c>strict</c>, which follows the specification.</summary>
public sealed record PolicySettings
{
    /// <summary>The settings of a policy that names no preset and changes no setting.</summary>
    public static PolicySettings Strict { get; } = new();

    /// <summary>Whether a change that is started without a ticket gets a generated one.</summary>
    public bool ShouldGenerateTickets { get; init; }

    /// <summary>Whether a prod-only runbook uses <c>prod-standard</c> unless the runbook or the policy names <c>prod-critical</c>.</summary>
    public bool IsCriticalProfileExplicit { get; init; }
}
