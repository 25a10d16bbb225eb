using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>Resolves each step's Kubernetes cluster and pins it in the plan, so that approvals cover the exact server and limits.</summary>
internal sealed class StepClusterResolver(PlanningContext context)
{
    private const int MaxListedClusters = 10;

    private readonly IReadOnlyDictionary<string, KubernetesCluster> _clusters = context.Request.Inventory.Get<KubernetesCluster>();
    private readonly TargetEnvironment _environment = context.Request.Environment;
    private readonly TargetProblems _problems = GetProblems(context);

    public static TargetProblems GetProblems(PlanningContext context) =>
        context.GetProblems(ApiError.KubeClusterInvalid, KubeStepFields.ClusterField);

    /// <summary>Returns the step's cluster, or null if the step has none or cannot use it.</summary>
    public PlannedKubeCluster? ResolveCluster(int stepNumber, RunbookStep step)
    {
        // A step that received the credential itself could bypass the proxy, and might be able to impersonate any user.
        foreach (var credential in step.Credentials)
        {
            if (_clusters.Values.FirstOrDefault(c => c.Credential == credential.Id && c.Environment == _environment) is { } owner)
                return Fail(stepNumber, $"The credential {credential.Id} belongs to the Kubernetes cluster {owner.Name} and is never passed to steps. "
                    + $"Remove it from `credentials` and set `cluster: {owner.Name}`.");
        }

        if (step.Cluster is null)
            return null;
        var name = InputSubstitution.SubstituteInputs([step.Cluster], context.Inputs)[0];
        var stepNamespace = step.Namespace is null ? null : InputSubstitution.SubstituteInputs([step.Namespace], context.Inputs)[0];
        if (_clusters.GetValueOrDefault(name) is not { } cluster)
            return Fail(stepNumber, $"The Kubernetes cluster '{HostSelector.SanitizeForMessage(name)}' is not in the inventory. {ListClusters()}",
                new(CauseKinds.UnknownTarget) { Names = [HostSelector.SanitizeForMessage(name)] });
        if (cluster.Environment != _environment)
            return Fail(stepNumber, $"The Kubernetes cluster {name} belongs to {cluster.Environment.ToWireName()}, but this run is in "
                + $"{_environment.ToWireName()}. {ListClusters()}", RefusalCause.ForWrongEnvironment(name, cluster.Environment));
        var chosen = stepNamespace ?? step.TypedOptions?.DefaultNamespace;
        if (chosen is not null && !KubernetesCluster.IsValidNamespace(chosen))
            return Fail(stepNumber, KubeClusterValidator.DescribeInvalidNamespace(chosen));
        if (chosen is not null && !cluster.Namespaces.IsEmpty && !cluster.Namespaces.Contains(chosen))
            return Fail(stepNumber, DescribeForbiddenNamespace(name, cluster.Namespaces, chosen));
        return new PlannedKubeCluster
        {
            Name = cluster.Name,
            Server = cluster.Server,
            CertificateAuthority = cluster.CertificateAuthority,
            TlsServerName = cluster.TlsServerName,
            Credential = cluster.Credential,
            DefaultNamespace = chosen ?? cluster.DefaultNamespace,
            Namespaces = cluster.Namespaces,
            WriteNamespaces = stepNamespace is null ? [] : [stepNamespace],
            Labels = cluster.Labels,
            NetworkSegment = cluster.NetworkSegment,
            AllowHelmSecrets = cluster.AllowHelmSecrets,
            Impersonate = cluster.Impersonate,
            Files = step.TypedOptions?.Files,
        };
    }

    public static string DescribeForbiddenNamespace(string cluster, ImmutableArray<string> allowed, string name) =>
        $"The namespace {name} is not allowed in the Kubernetes cluster {cluster}. Allowed namespaces: {string.Join(", ", allowed)}.";

    private string ListClusters()
    {
        var names = _clusters.Values.Where(c => c.Environment == _environment).Select(c => c.Name).Order(StringComparer.Ordinal).ToList();
        return names.Count == 0
            ? $"There are no clusters in {_environment.ToWireName()}. An admin can add one with `cavra kube add`."
            : $"Clusters in {_environment.ToWireName()}: {string.Join(", ", names.Take(MaxListedClusters))}{(names.Count > MaxListedClusters ? ", ..." : ".")}";
    }

    private PlannedKubeCluster? Fail(int stepNumber, string problem, RefusalCause? cause = null)
    {
        _problems.Set(stepNumber, problem, cause);
        return null;
    }
}
