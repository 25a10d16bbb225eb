using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>The part of databases in the stages of planning.</summary>
internal sealed class SqlPlanningRules : ITypedCommandRules, IStepDefaults, IChangePlanner, IWrappedCommandRules
{
    public AdHocCommand Arrange(AdHocCommand request, CommandScope scope) =>
        request.ShouldShowDiff ? RowChangeJoiner.Join(request, scope.Inventory.Get<InventoryDatabase>()) : request;

    public PlannedStep MarkWrapped(PlannedStep step) =>
        step.Database is { } database ? step with { Database = database with { IsWrapped = true } } : step;

    public Runbook AddDefaults(PlanningRequest request, IReadOnlyDictionary<string, string> inputs)
    {
        var completed = new SqlStepDefaults(request, inputs).Apply();
        return RowChangeDefaults.Apply(request with { Runbook = completed }, inputs);
    }

    public RunbookStep AddInputTypes(RunbookStep step, PlanningContext context) =>
        new SqlInputTypePlanner(context.Request, context.Inputs).AddInputTypes(step);

    /// <summary>An undo that nobody asked for never blocks a command that could also have been submitted without one.</summary>
    public PlannedStep PlanChange(PlannedStep planned, RunbookStep step, PlanningContext context)
    {
        if (step.Rollback is not { IsAutomatic: true, IsOptional: true } || planned.Database is not { } database)
            return planned;
        if (!RowChangeDefaults.CanRunUnsaved(context.Request))
            return planned;
        planned = planned with { Database = database with { IsUndoOptional = true } };
        if (!database.GetEngine().Rows.OnlyOffersUndo || !step.Rollback.IsDefault || planned.Rollback is null)
            return planned;
        return planned with { Rollback = planned.Rollback with { IsOnlyOffered = true } };
    }
}
