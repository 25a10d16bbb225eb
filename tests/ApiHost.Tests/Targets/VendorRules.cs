using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Tests.Targets;

/// <summary>Plans a vendor's preview, which is the step's own command without the token.</summary>
internal sealed class VendorPreviews : IPreviewRules, IPreviewPlanner
{
    public PreviewTerms Terms { get; } = new("auto (the vendor's dry run)", "this step is a dry run and cannot change anything");

    public PlannedStep? PlanPreview(PlannedStep step, PreviewContext context) => context.CanRead(step.Command)
        ? step with { Inspection = new() { Command = step.Command, IsBinding = !context.IsEstimate } }
        : null;

    public string? FindProblem(RunbookStep step) => AutomaticPreview.FindOutputProblem(step);

    public bool CanRunEarly(RunbookStep preview, PreviewScope scope) => scope.Changes.Count == 0;

    public RunbookStep Restrict(RunbookStep step) => step with { Credentials = [], Writable = [], Network = [], Targets = [] };

    public PlannedStep Restrict(PlannedStep step) => step with { Writable = [], Network = step.WorkerTarget!.Endpoints, OfferedUndo = null };

    public bool HasNumberedStep(PlannedStep step, ImmutableArray<DeclaredTool> tools) => false;

    public bool PausesAtMismatch(PlannedStep step) => true;
}

/// <summary>Plans the undo of a vendor's flag.</summary>
internal sealed class VendorUndoRules : IUndoRules
{
    public string ObjectsName => "flags";

    public string? FindProblem(RunbookStep step) => null;

    public string? FindIrreversibleAction(AnalyzedCommand command) => null;

    public Reversal GetReversal(PlannedStep step) => Reversal.Exact;

    public Reversal ForecastOffer(PlannedStep step, RunbookStep source) => Reversal.Exact;

    public string? GetScope(PlannedStep step) => step.WorkerTarget?.ToReference().ToString();

    public RunbookStep AddUndoTarget(RunbookStep undo, UndoPart part) => undo with { Target = GetScope(part.Steps[0]) };
}
