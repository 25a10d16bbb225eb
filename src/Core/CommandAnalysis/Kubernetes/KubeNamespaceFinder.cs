using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.Kubernetes;

namespace Cavra.Actors.CommandAnalysis.Kubernetes;

/// <summary>Finds the namespaces in which a step's commands make changes, as far as their arguments show.</summary>
internal static class KubeNamespaceFinder
{
    private static readonly FrozenSet<string> NamespacedTypes = (
        "pod pods po deployment deployments deploy statefulset statefulsets sts daemonset daemonsets ds replicaset replicasets rs job jobs "
        + "cronjob cronjobs cj service services svc configmap configmaps cm secret secrets ingress ingresses ing endpoints ep hpa "
        + "horizontalpodautoscaler horizontalpodautoscalers pdb poddisruptionbudget poddisruptionbudgets pvc persistentvolumeclaim "
        + "persistentvolumeclaims serviceaccount serviceaccounts sa networkpolicy networkpolicies netpol role roles rolebinding rolebindings "
        + "lease leases resourcequota quota deploymentconfig dc route routes"
    ).Split(' ').ToFrozenSet(StringComparer.OrdinalIgnoreCase);

    // Omits the options that read manifests or select all namespaces, because the arguments then do not show what changes.
    private static readonly ReadOnlyCommandSyntax Syntax = new(
        "itqw =nolcpe --namespace= --output= --selector= --container= --containers= --patch= --type= --replicas= --current-replicas= --timeout= "
        + "--request-timeout= --grace-period= --to-revision= --field-selector= --from= --env= --limits= --requests= --subresource= --min= --max= "
        + "--cpu-percent= --for= --tail= --since= --all? --force? --now? --wait? --overwrite? --cascade? --ignore-not-found? --record? --stdin? "
        + "--tty? --dry-run? --watch?");

    /// <summary>Returns the changed namespaces, or null if the commands could change any namespace or a cluster-scoped object.</summary>
    public static List<string>? FindChangedNamespaces(CommandAnalysisResult facts, IReadOnlySet<string> shellBuiltins, string defaultNamespace)
    {
        // The other commands of a plain `kubectl exec` step run in the pod.
        var isSingleCall = facts.Commands is [{ Origin: CommandOrigin.Argv, Program: "kubectl" or "oc" }, ..];
        if (facts.Opaque.Count > 0 && !isSingleCall)
            return null;
        var names = new List<string>();
        foreach (var command in facts.Commands.Take(isSingleCall ? 1 : int.MaxValue))
        {
            if (command is { AppearsReadOnly: true } or { Program: "(write)" } or { Origin: CommandOrigin.StepShell } or { IsFunction: true }
                || (command.Origin == CommandOrigin.Script && shellBuiltins.Contains(command.Path)))
                continue;
            if (command.Program is not ("kubectl" or "oc") || FindNamespace(command.Arguments, defaultNamespace) is not { } name)
                return null;
            names.Add(name);
        }

        return names;
    }

    private static string? FindNamespace(IReadOnlyList<ShellWord> arguments, string defaultNamespace)
    {
        if (Syntax.MatchArguments([.. arguments.TakeWhile(word => word.Text != "--")], out var parsed) != ReadOnlyMatchResult.ReadOnly
            || !HasOnlyNamespacedTargets(parsed.Operands))
            return null;
        return parsed.GetOptionValues("n", "--namespace").ToList() switch
        {
            [] => defaultNamespace,
            [{ Dynamic: false } name] when KubernetesCluster.IsValidNamespace(name.Text) => name.Text,
            _ => null,
        };
    }

    private static bool HasOnlyNamespacedTargets(List<ShellWord> operands) => operands switch
    {
        [{ Dynamic: true }, ..] => false,
        [{ Text: "exec" }, _] or [{ Text: "create" }, { Text: "job" }, _] => true,
        [{ Text: "rollout" or "set" }, _, .. var targets] => AreNamespaced(targets),
        [{ Text: "scale" or "patch" or "label" or "annotate" or "delete" or "autoscale" }, .. var targets] => AreNamespaced(targets),
        _ => false,
    };

    /// <summary>Checks <c>TYPE[,TYPE] NAME...</c> and <c>TYPE/NAME...</c> targets. Operands such as <c>key=value</c> follow them.</summary>
    private static bool AreNamespaced(List<ShellWord> operands)
    {
        var targets = operands.TakeWhile(word => !word.Text.Contains('=', StringComparison.Ordinal) && !word.Text.EndsWith('-')).ToList();
        return targets is [var first, ..] && (first.Text.Contains('/', StringComparison.Ordinal) ? targets : [first])
            .TrueForAll(word => word.Text.Split('/')[0].Split(',').All(NamespacedTypes.Contains));
    }
}
