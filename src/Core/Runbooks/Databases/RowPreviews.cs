using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Previews a change to rows by running the step's own SQL as the write user, and rolling it back.</summary>
internal sealed class RowPreviews : IPreviewRules
{
    public PreviewTerms Terms { get; } = new(
        "auto (old and new values of each row)",
        "this step runs the change and rolls it back; it locks rows briefly and fires triggers");

    public string? FindProblem(RunbookStep step) => step.Wave is null ? null : "A database step in a rolling update cannot have `preview: auto`.";

    public bool CanRunEarly(RunbookStep preview, PreviewScope scope) => scope.EditsOtherObjects(preview);

    public RunbookStep Restrict(RunbookStep step) => step with { Targets = [] };

    /// <summary>The preview needs the same login as the change. The check of a dump reads no rows, so policy must not see it as a dump.</summary>
    public PlannedStep Restrict(PlannedStep step) => step.Database is { IsDump: true } database
        ? step with { Connector = PlannedDatabase.ConnectorName, Database = database with { IsDump = false } }
        : step;

    /// <summary>Typed SQL gets its preview from <see cref="RowChangeDefaults"/>.</summary>
    public bool HasNumberedStep(PlannedStep step, ImmutableArray<DeclaredTool> tools) => false;

    public bool PausesAtMismatch(PlannedStep step) => true;
}
