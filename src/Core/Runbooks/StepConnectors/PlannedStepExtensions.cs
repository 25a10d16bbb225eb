using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>Provides the properties of a planned step that depend on its connector.</summary>
public static class PlannedStepExtensions
{
    /// <summary>Returns the command as users see it. A manual step shows its question.</summary>
    public static StepCommand GetDisplayCommand(this PlannedStep step) => step.Ask is not null
        ? StepQuestion.ToDisplayCommand(step.Command)
        : StepConnectorRegistry.FindForStep(step)?.ToDisplayCommand(step.Command) ?? step.Command;

    /// <summary>Returns the rollback as it is displayed. SQL is shown as text, without a shell's quotes.</summary>
    public static RollbackAction? GetDisplayRollback(this PlannedStep step) =>
        step is { Database: not null, Rollback: { Ask: null, Automatic: false } rollback }
            ? rollback with { Command = StepConnectorRegistry.GetForStep(step).ToDisplayCommand(rollback.Command) }
            : step.Rollback?.ForDisplay;
}
