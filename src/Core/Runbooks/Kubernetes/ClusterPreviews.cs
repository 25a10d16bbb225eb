using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>Previews a change in a cluster as a server-side dry run of the step's own command.</summary>
internal sealed class ClusterPreviews : IPreviewRules
{
    public PreviewTerms Terms { get; } = new(
        "auto (server-side dry run)", "this step is a server-side dry run and cannot change anything");

    public string? FindProblem(RunbookStep step)
    {
        if (step.Wave is not null)
            return "`preview: auto` cannot be used in a rolling update, because all previews run before the first host is updated.";
        return AutomaticPreview.FindOutputProblem(step);
    }

    public bool CanRunEarly(RunbookStep preview, PreviewScope scope) => scope.EditsOtherObjects(preview);

    public RunbookStep Restrict(RunbookStep step) => step with { Credentials = [], Writable = [], Network = [], Targets = [] };

    public PlannedStep Restrict(PlannedStep step) => step with
    {
        Credentials = [.. step.Credentials.Where(credential => credential.Id == step.Cluster?.Credential)],
        Network = [],
        Writable = [],
        Services = default,
        OfferedUndo = null,
        Cluster = step.Cluster is { ReadsPod: true } cluster ? cluster with { ReadsPod = false } : step.Cluster,
    };

    /// <summary>The dry run of an edit to named objects fails only if the edit would. Other commands can wait for their effect.</summary>
    public bool HasNumberedStep(PlannedStep step, ImmutableArray<DeclaredTool> tools)
    {
        if (step.Command is not { Shell: false, Argv: ["kubectl", ..] })
            return false;
        return KubeEditFinder.ListCalls(step.Command) is [var call] && KubeEditFinder.FindEditedObjects(call).Count > 0;
    }

    /// <summary>The proxy stops a step at the first request that differs, so earlier requests may have changed the cluster.</summary>
    public bool PausesAtMismatch(PlannedStep step) => false;
}
