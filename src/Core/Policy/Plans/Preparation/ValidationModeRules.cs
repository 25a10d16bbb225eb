using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Preparation;

/// <summary>Defines the default approval mode and the modes that each environment allows.</summary>
public static class ValidationModeRules
{
    /// <summary>Returns the approval mode to use when the request does not specify one.</summary>
    public static ValidationMode GetDefaultMode(Runbook runbook, TargetEnvironment environment) =>
        environment == TargetEnvironment.Prod || HasStepWithBlastRadius(runbook, BlastRadius.High) ? ValidationMode.PerStep
        : environment == TargetEnvironment.Staging ? ValidationMode.PerPhase
        : ValidationMode.CriticalOnly;

    /// <summary>Returns an error message if the mode is not allowed; otherwise null.</summary>
    public static string? ValidateMode(ValidationMode mode, Runbook runbook, TargetEnvironment environment) =>
        (mode, environment) switch
        {
            (ValidationMode.CriticalOnly, TargetEnvironment.Prod) => "critical_only is not allowed in prod; use per_step or per_phase.",
            (ValidationMode.FinalOnly, TargetEnvironment.Prod) => "final_only is not allowed in prod; use per_step or per_phase.",
            (ValidationMode.PerPhase, TargetEnvironment.Prod) when HasStepWithBlastRadius(runbook, BlastRadius.High) =>
                "per_phase is not allowed in prod when a step has a high blast radius; use per_step.",
            (ValidationMode.FinalOnly, _)
                when HasStepWithBlastRadius(runbook, BlastRadius.High) || HasStepWithBlastRadius(runbook, BlastRadius.Medium) =>
                "final_only is allowed only when every step has a low blast radius, because the steps run before approval.",
            _ => null,
        };

    private static bool HasStepWithBlastRadius(Runbook runbook, BlastRadius radius) =>
        runbook.EnumerateAllSteps().Any(s => s.Step.BlastRadius == radius);
}
