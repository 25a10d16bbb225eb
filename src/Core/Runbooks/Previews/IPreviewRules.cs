using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Previews;

/// <summary>The optional rules that give a kind of target <c>preview: auto</c>. The worker's part is an <c>IChangeHandler</c>.</summary>
internal interface IPreviewRules
{
    PreviewTerms Terms { get; }

    /// <summary>Returns why the step's fields rule out <c>preview: auto</c>, or null.</summary>
    string? FindProblem(RunbookStep step);

    /// <summary>Returns whether the preview can run before the changes that precede it.</summary>
    bool CanRunEarly(RunbookStep preview, PreviewScope scope);

    /// <summary>Removes from a generated preview step all access that it does not need. Policy treats the result as a read.</summary>
    RunbookStep Restrict(RunbookStep step);

    /// <summary>Removes the same access for the repeated preview, which runs immediately before the step.</summary>
    PlannedStep Restrict(PlannedStep step);

    /// <summary>Returns whether a request with <c>"diff": true</c> gives the command a numbered preview step.</summary>
    bool HasNumberedStep(PlannedStep step, ImmutableArray<DeclaredTool> tools);

    /// <summary>Returns whether the run can pause for a new preview, because a mismatch has left the target as it was.</summary>
    bool PausesAtMismatch(PlannedStep step);
}

/// <summary>The names of a kind's automatic preview. They are part of step digests, so they must never change.</summary>
/// <param name="Description">Describes the preview of a step.</param>
/// <param name="StepDescription">Describes the generated step that runs the preview.</param>
internal sealed record PreviewTerms(string Description, string StepDescription);
