using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>
/// Gives an automatic preview and rollback to the row changes of commands and Markdown runbooks, if the database allows them. A step that has
/// its own rollback, or is irreversible, runs as written.
/// </summary>
internal static class RowChangeDefaults
{
    /// <summary>Returns whether a change can run although its rows cannot be saved.</summary>
    public static bool CanRunUnsaved(PlanningRequest request) => request is { CanRunUnsaved: true, HasRulesOnUndo: false };

    public static Runbook Apply(PlanningRequest request, IReadOnlyDictionary<string, string> inputs)
    {
        var databases = request.Inventory.Get<InventoryDatabase>();
        if (!request.Intent.WantsRollbacks || request.IsReadOnly || !request.Runbook.Steps.Any(IsEligible))
            return request.Runbook;
        var steps = request.Runbook.Steps;
        var lastPreviewed = request.OmitsLateRowPreviews ? steps.TakeWhile(step => !MayChangeDatabase(step)).Count() : steps.Length;
        return request.Runbook with { Steps = [.. steps.Select((step, i) => IsEligible(step) ? AddDefaults(step, HasPreview(step, i)) : step)] };

        bool HasPreview(RunbookStep step, int index) => index <= lastPreviewed && !request.DeclinesPreview(step);

        bool IsEligible(RunbookStep step) =>
            step is { Database: { } name, Rollback: null or { IsAutomatic: true }, Irreversible: false, Wave: null }
            && databases.GetValueOrDefault(InputSubstitution.SubstituteInputs(name, inputs)) is { AllowPreviews: true } database
            && CanPreview(request, step, database);
    }

    private static bool CanPreview(PlanningRequest request, RunbookStep step, InventoryDatabase database)
    {
        var command = SqlParameterBinder.Bind(step.Command.Argv[0], _ => [""]);
        if (!RowChangeDetector.IsRowChange(command, database.Url))
            return false;
        var rules = database.GetEngine().Rows;
        if (rules.OnlyOffersUndo && step.Rollback is not { IsDefault: false } && !CanRunUnsaved(request))
            return false;

        if (!step.HasRewrittenQuotes && !rules.IsExtended(command))
            return true;
        // A stored runbook that can run as written keeps its steps.
        return request.Intent.InfersSqlEffects || step.Rollback is not null || request.IsRollbackMandatory;
    }

    private static bool MayChangeDatabase(RunbookStep step) => step.Database is not null
        && !SqlScript.Parse(step.Command, SqlEngines.Default, out _).All(statement => SqlScript.IsProvenRead(statement.Text, SqlEngines.Default));

    private static RunbookStep AddDefaults(RunbookStep step, bool hasPreview) => step with
    {
        Preview = hasPreview ? new(step.Command, []) { IsAuto = true } : null,
        Rollback = AutomaticRollback.Command with
        {
            IsDefault = step.Rollback?.IsDefault ?? true,
            IsOptional = step.Rollback is null or { IsDefault: true } or { IsOptional: true },
        },
        RequiresRollback = true,
    };
}
