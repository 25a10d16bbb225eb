using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>Previews a change in a cluster before the approval, with a dry run or a check of its permission.</summary>
internal sealed class ClusterPreviewPlanner : IPreviewPlanner
{
    /// <summary>The verbs whose dry run enters no pod.</summary>
    private static readonly string[] InspectedVerbs =
    [
        "annotate", "apply", "autoscale", "cordon", "create", "delete", "drain", "expose", "label", "patch", "replace", "rollout", "scale", "set",
        "taint", "uncordon", "debug", "run",
    ];

    private static readonly string[] InspectedHelmVerbs = ["install", "upgrade", "rollback", "uninstall"];
    private static readonly string[] VerbsWithoutPermissions = ["exec", "scale", "rollout", "cordon", "uncordon", "drain"];

    /// <summary>An automatic retry follows a partial change, which no approved preview shows.</summary>
    public bool CanBind(PlannedStep step, RunbookStep source, PreviewContext context) => context.CanBindSingleTarget(step, source)
        && step.MaxRetries == 0
        && DryRunPredictability.IsExact(step.Command)
        && context.EarlierChanges.All(earlier => IsIndependent(step, earlier));

    public PlannedStep? PlanPreview(PlannedStep step, PreviewContext context)
    {
        if (KubeCommandText.FindExecNamespace(step, step.Cluster!) is { } entered)
            return PlanAccessCheck(step, entered, context);

        // A dry run gets neither the step's other credentials nor the variables of earlier steps.
        if (StepShellState.ReceivesState(step) || step.Credentials.Any(credential => credential.Id != step.Cluster!.Credential))
            return null;
        var command = KubeCommandText.RemoveWaits(step.Command);
        if (!CanDryRun(command) || !context.CanRead(command))
            return null;
        var isExact = context.EarlierChanges.All(earlier => IsIndependent(step, earlier));
        return step with { Inspection = new() { Command = command, IsBinding = isExact } };
    }

    /// <summary>kubectl exec has no dry run, but the API server can check its permission.</summary>
    private static PlannedStep? PlanAccessCheck(PlannedStep step, string entered, PreviewContext context)
    {
        StepCommand command = new() { Argv = ["kubectl", "auth", "can-i", "create", "pods", "--subresource=exec", "--namespace", entered] };

        // An earlier step may grant the permission.
        if (!context.EarlierChanges.All(KeepsPermissions) || !context.CanRead(command))
            return null;
        return step with { Inspection = new() { Command = command, Searches = [], EnteredNamespace = entered } };
    }

    private static bool KeepsPermissions(PlannedStep step) => KubeEditFinder.ListCalls(step.Command)?.TrueForAll(KeepsPermissions) == true;

    private static bool KeepsPermissions(AnalyzedCommand call) =>
        call.AppearsReadOnly || (call.Program is "kubectl" or "oc" && VerbsWithoutPermissions.Contains(call.Subcommand.Verb?.Text));

    /// <summary>Other programs may only prepare the input of a change.</summary>
    private static bool CanDryRun(StepCommand command)
    {
        // A dry run starts no container, so what would run in one does not matter.
        command = KubeCommandText.Rewrite(command, RemoveContainerCommands) ?? command;
        if (KubeEditFinder.ListCalls(command) is not { } calls)
            return false;
        return calls.Exists(IsInspected) && calls.TrueForAll(call => IsInspected(call) || KubeEditFinder.IsPreparation(call));
    }

    private static void RemoveContainerCommands(TypedLine line, TextEdits edits)
    {
        foreach (var call in KubeCall.FindAll(line).Where(call => call is { Verb: "run" or "debug", Command: [_, ..], IsLiteral: true }))
            edits.Remove(call.Command[0].Start, call.Command[^1].End);
    }

    private static bool IsInspected(AnalyzedCommand call)
    {
        if (call.AppearsReadOnly || call.Subcommand.Verb is not { Dynamic: false } verb)
            return false;
        if (call.Program != "helm")
            return call.Program is "kubectl" or "oc" && InspectedVerbs.Contains(verb.Text);
        var hasPostRenderer = call.Arguments.Any(word => word.Text.StartsWith("--post-renderer", StringComparison.Ordinal));
        return InspectedHelmVerbs.Contains(verb.Text) && !hasPostRenderer;
    }

    private static bool IsIndependent(PlannedStep step, PlannedStep earlier)
    {
        if (earlier.Cluster is { } other && other.Name != step.Cluster!.Name)
            return true;
        if (KubeEditFinder.ListEditedObjects(step.Command) is not { } own)
            return false;
        return KubeEditFinder.ListEditedObjects(earlier.Command) is { } edited && !own.Intersect(edited).Any();
    }
}
