using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.ReversibleChanges;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>Plans changes to the objects in a step's Kubernetes cluster. The preview is a server-side dry run of the step's own command.</summary>
internal sealed class KubernetesChangeKind : ChangeKind
{
    /// <summary>The verbs whose dry run enters no pod.</summary>
    private static readonly string[] InspectedVerbs =
    [
        "annotate", "apply", "autoscale", "cordon", "create", "delete", "drain", "expose", "label", "patch", "replace", "rollout", "scale", "set",
        "taint", "uncordon",
    ];

    public override string ObjectsName => "Kubernetes objects";

    public override string PreviewCapability => "enforced-previews";

    public override string PreviewDescription => "auto (server-side dry run)";

    public override string PreviewStepDescription => "this step is a server-side dry run and cannot change anything";

    public override bool AppliesTo(RunbookStep step) => step.Cluster is not null;

    public override bool AppliesTo(PlannedStep step) => step.Cluster is not null;

    public override string? FindPreviewProblem(RunbookStep step) => step.Wave is null
        ? null
        : "`preview: auto` cannot be used in a rolling update, because all previews run before the first host is updated.";

    /// <summary>The step must be unable to change anything outside its cluster.</summary>
    public override string? FindRollbackProblem(RunbookStep step)
    {
        var field = !step.Network.IsEmpty ? "network" : !step.Writable.IsEmpty ? "writable" : !step.Services.IsEmpty ? "services" : null;
        return field is null
            ? null
            : $"This step can make changes outside the cluster because it sets '{field}', and 'rollback: auto' cannot undo those changes. Move them to a separate step, or write a rollback command.";
    }

    /// <summary>The cluster's credential is leased like any other, but the worker keeps it out of the sandbox.</summary>
    public override PlannedStep Bind(PlannedStep planned, RunbookStep step, PlanningContext context)
    {
        if (planned.Omitted is not null || context.ClusterResolver.ResolveCluster(planned.Number, step, context.Inputs) is not { } cluster)
            return planned;
        if (cluster.Credential is { } id)
            planned = planned with { Credentials = planned.Credentials.Add(new(id, null, (int)StepCredential.MaxTtl.TotalSeconds)) };
        planned = planned with { Cluster = cluster };
        if (step.TypedOptions is null || !context.Request.Supports(FormatFeature.TypedKubernetesOptions))
            return planned;
        return MarkTyped(planned, context.Request);
    }

    public override PlannedStep PlanChange(PlannedStep planned, RunbookStep step, PlanningContext context)
    {
        planned = KubeStepConfiner.Confine(planned, context);
        var lifetime = (int)context.Request.SavedCopyLifetime.TotalSeconds;
        if (planned is not { Cluster.IsTyped: true, Rollback: null, IsProvenReadOnly: false, EnforceReadOnly: false } || lifetime == 0)
            return planned;
        var reversal = step.TypedOptions!.DeclinesUndo ? Reversal.None : KubeUndoForecast.ForOffer(planned.Command);
        return reversal == Reversal.None ? planned : planned with { OfferedUndo = new(reversal, lifetime) };
    }

    public override FormatLevelRequirement GetRequiredFormat(AdHocCommand command) => command switch
    {
        { Files: not null } => new(FormatFeature.TypedKubernetesOptions, "files"),
        { DefaultNamespace: not null } => new(FormatFeature.TypedKubernetesOptions, "default_namespace"),
        _ => default,
    };

    public override IEnumerable<string> ListCapabilities(PlannedStep step)
    {
        if (step.Cluster is not { } cluster)
            yield break;
        if (cluster.Credential is null)
            yield return KubernetesCluster.GetWorkerAccountCapability(cluster.Name);
        if (step.Undo is { DeletesKept.IsDefault: false } || KubeStepFields.ListTypedValues(cluster).Any())
            yield return PlannedKubeCluster.TypedCapability;
    }

    public override bool NeedsSpareReplica(PlannedStep step) => step.Cluster?.DeletesReplica == true;

    public override bool CanAffectHosts => false;

    public override bool CanEnforceReads => true;

    public override bool HasPartialAccess => true;

    public override bool NeedsRequester => true;

    public override string? FindIrreversibleAction(AnalyzedCommand command) => KubeUndoForecast.FindIrreversibleAction(command);

    public override IEnumerable<string> FindEditedObjects(AnalyzedCommand command)
    {
        if (command is not { Program: "kubectl" or "oc", Subcommand.Verb.Text: "scale" or "set" or "rollout" or "label" or "annotate" or "patch" }
            || command.Arguments.Any(word => word.Dynamic || word.Text is ['-', 'l' or 'f' or 'k', ..] or "--all"
                || word.Text.Split('=')[0] is "--selector" or "--filename" or "--kustomize"))
            return [];
        var arguments = command.Arguments;
        var verb = Subcommand.Parse(
            command.Program, [.. arguments.Where((_, i) => i == 0 || arguments[i - 1].Text is not ("-n" or "--namespace" or "--replicas" or "-p"))
                .Where(word => word.Text is not ("-n" or "--namespace"))]);
        var operands = verb.Operands.Skip(verb.Verb?.Text is "set" or "rollout" ? 1 : 0).Select(word => word.Text)
            .Where(text => !text.Contains('=', StringComparison.Ordinal)).ToList();
        // Objects are written as TYPE/NAME or as TYPE NAME. Comparing only names errs on the side of a second approval.
        return operands.Exists(text => text.Contains('/', StringComparison.Ordinal))
            ? [.. operands.Where(text => text.Contains('/', StringComparison.Ordinal)).Select(text => text.Split('/')[^1])]
            : [.. operands.Skip(1)];
    }

    public override PlannedStep? PlanInspection(PlannedStep step, InspectionScope scope)
    {
        if (KubeCommandText.FindExecNamespace(step, step.Cluster!) is { } entered)
            return PlanAccessCheck(step, entered, scope);

        // A dry run gets neither the step's other credentials nor the variables of earlier steps.
        var needsMoreThanCluster = step.HasOutsideState || step.Credentials.Any(credential => credential.Id != step.Cluster!.Credential);
        var command = KubeCommandText.RemoveWaits(step.Command);
        if (needsMoreThanCluster || ListCalls(step with { Command = command }) is not { } calls || !CanDryRun(calls) || !scope.CanRead(command))
            return null;
        var isExact = scope.EarlierChanges.All(earlier => IsIndependent(step, earlier));
        return step with { Inspection = new() { Command = command, IsBinding = isExact } };
    }

    /// <summary>The dry run of an edit to named objects fails only if the edit would. Other commands can wait for their effect.</summary>
    public override bool HasPreviewStep(PlannedStep step, ImmutableArray<DeclaredTool> tools) =>
        step.Command is { Shell: false, Argv: ["kubectl", ..] } && ListCalls(step) is [var call] && FindEditedObjects(call).Any();

    public override RunbookStep RestrictToPreview(RunbookStep step) => step with { Credentials = [], Writable = [], Network = [], Targets = [] };

    public override PlannedStep RestrictToPreview(PlannedStep step) => step with
    {
        Credentials = [.. step.Credentials.Where(credential => credential.Id == step.Cluster?.Credential)],
        Network = [],
        Writable = [],
        Services = default,
        OfferedUndo = null,
        Cluster = step.Cluster is { ReadsPod: true } cluster ? cluster with { ReadsPod = false } : step.Cluster,
    };

    public override Reversal GetReversal(PlannedStep step) => KubeUndoForecast.ForRollback(step.Command);

    /// <summary>An offered undo keeps the objects that hold data, but a created ConfigMap or Secret can be a backup.</summary>
    public override bool MayHoldOnlyCopy(PlannedStep step) => step.OfferedUndo is null
        ? ListEditedObjects(step) is null
        : ListCalls(step)?.Exists(call => call.Subcommand is { Verb.Text: "create", Operands: not [{ Text: "job" }, ..] }) != false;

    /// <summary>A controller replaces a deleted pod.</summary>
    public override bool IsMaintenance(PlannedStep step) => KubeCommandText.FindDeletedPod(step.Command) is not null;

    public override string? GetUndoScope(PlannedStep step) => step.Cluster?.Name;

    public override IEnumerable<string> ListPlaces(PlannedStep step) => [$"cluster {step.Cluster?.Name}"];

    public override bool PausesAtMismatch(PlannedStep step) => false;

    public override bool OutlivesWorker(PlannedStep step) => !step.EnforceReadOnly;

    public override string DescribeFinishedWork(PlannedStep step, string worker, string? unknownHosts) =>
        $"its processes on worker {worker} have ended and cluster {step.Cluster!.Name} has finished its last request";

    public override IEnumerable<string?> ListLogins(PlannedStep step) => [step.Cluster!.Credential];

    public override RunbookStep AddUndoTarget(RunbookStep undo, UndoPart part)
    {
        var namespaces = part.Steps.Select(step => step.Cluster?.WriteNamespaces is [var name] ? name : null).Distinct().ToList();
        return undo with { Cluster = part.Steps[0].Cluster?.Name, Namespace = namespaces is [var only] ? only : null };
    }

    public override RunbookStep AddRollbackTarget(RunbookStep undo, PlannedStep step)
    {
        var cluster = step.Cluster!;
        var isLimited = cluster.WriteNamespaces is [var only] && only == cluster.DefaultNamespace;
        return undo with { Cluster = cluster.Name, Namespace = isLimited ? cluster.DefaultNamespace : null };
    }

    /// <summary>Returns the programs that the step starts, or null if it can start unknown ones.</summary>
    private static List<AnalyzedCommand>? ListCalls(PlannedStep step)
    {
        var facts = CommandAnalyzer.Analyze(step.Command, isOnHosts: false);
        if (facts.Opaque.Count > 0)
            return null;
        return [.. facts.Commands.Where(call => call.Origin != CommandOrigin.StepShell && call.Program != "set")];
    }

    private static PlannedStep MarkTyped(PlannedStep step, PlanningRequest request)
    {
        var isPlain = step is { IsDryRun: false, Rollback: null, Terminal: null };
        var readsPod = isPlain && !request.IsReadOnly && request.IsGrantablePodRead(step);
        var deletesReplica = isPlain && request.CanDeleteReplicaAlone && KubeCommandText.FindDeletedPod(step.Command) is not null;
        var cluster = step.Cluster! with { IsTyped = true, ReadsPod = readsPod, DeletesReplica = deletesReplica };
        return step with { Cluster = cluster, IsProvenReadOnly = readsPod };
    }

    /// <summary>kubectl exec has no dry run, but the API server can check its permission.</summary>
    private static PlannedStep? PlanAccessCheck(PlannedStep step, string entered, InspectionScope scope)
    {
        StepCommand command = new() { Argv = ["kubectl", "auth", "can-i", "create", "pods", "--subresource=exec", "--namespace", entered] };

        // An earlier step may grant the permission.
        if (scope.EarlierChanges.Any(CanChangePermissions) || !scope.CanRead(command))
            return null;
        return step with { Inspection = new() { Command = command, Searches = [], EnteredNamespace = entered } };
    }

    private static bool CanChangePermissions(PlannedStep step) => ListCalls(step)?.TrueForAll(call => call.AppearsReadOnly
        || call is { Program: "kubectl" or "oc", Subcommand.Verb.Text: "exec" or "scale" or "rollout" or "cordon" or "uncordon" or "drain" }) != true;

    /// <summary>Other programs may only prepare the input of a change.</summary>
    private static bool CanDryRun(List<AnalyzedCommand> calls) =>
        calls.Exists(IsInspected) && calls.TrueForAll(call => IsInspected(call) || call.AppearsReadOnly);

    private static bool IsInspected(AnalyzedCommand call) => call switch
    {
        { AppearsReadOnly: true } or { Subcommand.Verb: null or { Dynamic: true } } => false,
        { Program: "helm", Subcommand.Verb.Text: "install" or "upgrade" or "rollback" or "uninstall" } =>
            !call.Arguments.Any(word => word.Text.StartsWith("--post-renderer", StringComparison.Ordinal)),
        _ => call.Program is "kubectl" or "oc" && InspectedVerbs.Contains(call.Subcommand.Verb!.Value.Text),
    };

    private bool IsIndependent(PlannedStep step, PlannedStep earlier)
    {
        if (earlier.Cluster is { } other && other.Name != step.Cluster!.Name)
            return true;
        return ListEditedObjects(step) is { } own && ListEditedObjects(earlier) is { } edited && !own.Intersect(edited).Any();
    }

    /// <summary>Returns null if the step can do anything but read, and edit named objects.</summary>
    private List<string>? ListEditedObjects(PlannedStep step)
    {
        var edits = ListCalls(step)?.FindAll(call => !call.AppearsReadOnly).ConvertAll(call => FindEditedObjects(call).ToList());
        if (edits is null || edits.Exists(names => names.Count == 0))
            return null;
        return [.. edits.SelectMany(names => names)];
    }
}
