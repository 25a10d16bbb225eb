using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>Defines and validates the step fields <c>cluster</c> and <c>namespace</c>.</summary>
internal static class KubeStepFields
{
    public const string ClusterField = "cluster";

    public const string NamespaceField = "namespace";

    public static readonly StepField Cluster = StepField.CreateStringField(
        ClusterField, new TextShape("The name of the Kubernetes cluster that kubectl, oc and helm use. The cluster must be in the inventory.", 200),
        s => s.Cluster, (s, v) => s.Cluster = v) with
    {
        IsShared = true,
        EffectDescription = "the Kubernetes cluster",
        GetDisplayValues = s => StepFieldSchemas.ToArrayOrEmpty(s.Cluster?.Name),
        GetDigestValues = FormatForDigest,
        IsInDigest = true,
    };

    public static readonly StepField Namespace = StepField.CreateStringField(
        NamespaceField, new TextShape("The default namespace in the cluster. The step locks this namespace and cannot change anything outside it.", 200),
        s => s.Namespace, (s, v) => s.Namespace = v) with
    {
        IsShared = true,
        EffectDescription = "the Kubernetes namespace",
        GetDisplayValues = s => s.Cluster?.WriteNamespaces ?? [],
    };

    /// <summary>Removes the runbook's cluster and namespace from a step that is not a command on the worker, or that has another target.</summary>
    public static void RemoveInapplicableDefaults(RunbookStep step, RawMapReader reader)
    {
        if (step is { Ask: null, Target: null } && StepConnectorRegistry.FindByName(step.Connector) is { SupportsCluster: true })
            return;
        step.Cluster = reader.GetString(ClusterField);
        step.Namespace = reader.GetString(NamespaceField);
    }

    public static IEnumerable<(string Field, string Message)> ValidateStep(RunbookStep step)
    {
        if (step.Namespace is { } name && !InputTemplateParser.HasTemplate(name) && !KubernetesCluster.IsValidNamespace(name))
            yield return (NamespaceField, KubeClusterValidator.DescribeInvalidNamespace(name));
        if (step.Cluster is not { } cluster)
        {
            if (step.Namespace is not null)
                yield return (NamespaceField, "A step with a namespace also needs a cluster. Set `cluster` on the step or on the runbook.");
            yield break;
        }

        if (!InputTemplateParser.HasTemplate(cluster) && !KubernetesCluster.IsValidName(cluster))
            yield return (ClusterField, $"'{HostSelector.SanitizeForMessage(cluster)}' is not a valid cluster name. Run `cavra kube list` to see the available clusters.");
        if (StepConnectorRegistry.FindByName(step.Connector) is not { SupportsCluster: true })
            yield return (ClusterField, "A step with a cluster runs its command on the worker, so it cannot have hosts or use a different connector.");
        if (step.Credentials.Any(c => c.Env == "KUBECONFIG" || c.PathEnv == "KUBECONFIG"))
            yield return ("credentials", "Cavra sets KUBECONFIG for a step with a cluster. Remove the credential that sets this variable.");
    }

    private static ImmutableArray<string> FormatForDigest(PlannedStep step) => step.Cluster is not { } cluster ? [] :
    [
        cluster.Name, cluster.Server, cluster.CertificateAuthority ?? "", cluster.TlsServerName ?? "", cluster.Credential ?? "",
        cluster.DefaultNamespace, string.Join(',', cluster.Namespaces), string.Join(',', cluster.WriteNamespaces),
        cluster.AllowHelmSecrets ? "helm-secrets" : "", cluster.Impersonate ? "impersonate" : "", step.EnforceReadOnly ? "read-only" : "",
        .. cluster.Labels.SelectMany(label => new[] { label.Key, label.Value }),
        .. ListTypedValues(cluster),
    ];

    private static IEnumerable<string> ListTypedValues(PlannedKubeCluster cluster)
    {
        if (cluster.Files is { } files)
            yield return $"local files: {files.Sha256}";
        if (cluster.ReadsPod)
            yield return "reads a pod";
        if (cluster.DeletesReplica)
            yield return "deletes a replica";
        if (cluster.ReadsSecrets)
            yield return "reads Secrets";
        if (cluster.DeletesPods)
            yield return "deletes pods";
    }
}
