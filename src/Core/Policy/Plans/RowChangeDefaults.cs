using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;

namespace Cavra.Actors.Policy.Plans;

/// <summary>
/// Gives an automatic preview and rollback to the row changes of commands and Markdown runbooks, if the database allows them. A step that has
/// its own rollback, or is irreversible, runs as written.
/// </summary>
internal static class RowChangeDefaults
{
    public static Runbook Apply(CompileRequest request, IReadOnlyDictionary<string, string> inputs)
    {
        if (!request.InfersRollbacks || request.IsReadOnly || !request.Runbook.Steps.Any(IsEligible))
            return request.Runbook;
        return request.Runbook with { Steps = [.. request.Runbook.Steps.Select(step => IsEligible(step) ? AddDefaults(step) : step)] };

        bool IsEligible(RunbookStep step) =>
            step is { Database: { } name, Rollback: null or { IsAutomatic: true }, Irreversible: false, Wave: null }
            && request.Databases.GetValueOrDefault(InputSubstitution.SubstituteInputs(name, inputs)) is { AllowPreviews: true }
            && !StepOutputSubstitution.GetReferencedOutputs(step.Command).Any()
            && DatabaseChangeKind.IsRowChange(StepConnectorRegistry.FindByName(step.Connector)!.SubstituteInputs(step.Command, inputs));
    }

    private static RunbookStep AddDefaults(RunbookStep step) =>
        step with { Preview = new(step.Command, []) { IsAuto = true }, Rollback = AutomaticRollback.Command, RequiresRollback = true };
}
