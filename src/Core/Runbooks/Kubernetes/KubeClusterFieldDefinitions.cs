using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Runbooks.Targets.RecheckRules<Cavra.Actors.Kubernetes.KubernetesCluster, Cavra.Actors.Kubernetes.PlannedKubeCluster>;
using static Cavra.Actors.Runbooks.Targets.TargetFieldFactory<Cavra.Actors.Kubernetes.KubernetesCluster>;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>Defines every field of a Kubernetes cluster. Each entry corresponds to a property of <see cref="KubernetesCluster"/>.</summary>
public static class KubeClusterFieldDefinitions
{
    private const int MaxNameLength = 253;

    public static readonly TargetField<KubernetesCluster> Server = CreateName(
        "server", "The HTTPS URL of the API server", KubeClusterValidator.MaxServerLength,
        c => c.Server, (c, v) => c with { Server = v.TrimEnd('/') }) with
    {
        Recheck = MustMatch(planned => planned.Server),
        IsInSummary = true,
        Validate = c => [KubeClusterValidator.ValidateServer(c.Server)],
        Option = null,
    };

    public static readonly TargetField<KubernetesCluster> CertificateAuthority = CreateText(
        "certificate_authority", "The PEM certificates of the API server's CA (default: the worker's trusted CAs)",
        KubeClusterValidator.MaxCertificateAuthorityLength, c => c.CertificateAuthority, (c, v) => c with { CertificateAuthority = v }) with
    {
        Recheck = Compare((planned, c) => planned.CertificateAuthority == c.CertificateAuthority ? null : "certificate authority changed"),
        IsInSummary = true,
        Validate = c => [KubeClusterValidator.ValidateCertificateAuthority(c.CertificateAuthority)],
        Option = null,
    };

    public static readonly TargetField<KubernetesCluster> TlsServerName = CreateName(
        "tls_server_name", "The name to expect in the API server's certificate", MaxNameLength,
        c => c.TlsServerName, (c, v) => c with { TlsServerName = v }) with
    {
        Recheck = Compare((planned, c) => DescribeDifference("TLS server name", planned.TlsServerName, c.TlsServerName)),
        IsInSummary = true,
        Validate = c => c.TlsServerName is { } name && Uri.CheckHostName(name) == UriHostNameType.Unknown ? ["must be a host name"] : [],
        Option = null,
    };

    public static readonly TargetField<KubernetesCluster> Credential = CreateCredential(
        "credential", "The ID of the credential that contains a token, or a PEM client certificate and its key",
        c => c.Credential, (c, v) => c with { Credential = v }, allowsEmpty: false) with
    {
        Recheck = MustMatch(planned => planned.Credential),
        IsInSummary = true,
        Option = new("--credential", "Use a credential saved in Cavra (including a Vault credential) instead of the kubeconfig's credential", "ID"),
    };

    public static readonly TargetField<KubernetesCluster> WorkerAccount = CreateFlag(
        "worker_account", "Whether to connect with the service account of an in-cluster worker, instead of an API server URL and a credential",
        c => c.WorkerAccount, (c, _) => c) with
    {
        Recheck = Ignore("It follows from the credential, which is compared."),
        IsDerived = true,
        IsInSummary = true,
        Option = new("--worker-account", "Use the service account of a worker that runs in the cluster, instead of a kubeconfig"),
    };

    public static readonly TargetField<KubernetesCluster> Namespaces = CreateList(
        "namespaces", "Restricts steps to these namespaces (default: all namespaces)", KubeClusterValidator.MaxNamespaces, MaxNameLength,
        c => c.Namespaces, WithNamespaces) with
    {
        Recheck = Compare(DescribeNewNamespaceLimit),
        IsInSummary = true,
        ChangeOrder = 1,
        Validate = KubeClusterValidator.ValidateNamespaces,
        Option = new("--namespace", "Limit steps to this namespace (repeatable; default: all namespaces)", "NAME"),
    };

    public static readonly TargetField<KubernetesCluster> DefaultNamespace = CreateName(
        "default_namespace", "The namespace for commands that do not specify one (default: the first allowed namespace, otherwise 'default')",
        MaxNameLength, c => c.DefaultNamespace, (c, v) => c with { DefaultNamespace = v }) with
    {
        Recheck = Ignore("The step keeps the namespace that was approved."),
        IsInSummary = true,
        Validate = c => [KubeClusterValidator.ValidateDefaultNamespace(c)],
        Option = new(
            "--default-namespace",
            "Namespace for commands that do not specify one (default: the context's namespace, or the first allowed namespace)",
            "NAME"),
    };

    public static readonly TargetSchema<KubernetesCluster> Schema = new()
    {
        Noun = "cluster",
        CreateDefault = name => new() { Name = name, Environment = TargetEnvironment.Dev, Server = KubernetesCluster.InClusterServer },
        ValidateName = KubeClusterValidator.ValidateName,
        ValidateRequest = ValidateConnection,
        Fields =
        [
            CreateEnvironment("cluster", "Environment that the cluster belongs to", (c, v) => c with { Environment = v }),
            Server,
            CertificateAuthority,
            TlsServerName,
            Credential,
            WorkerAccount,
            Namespaces,
            DefaultNamespace,
            CreateSegment("cluster", (c, v) => c with { NetworkSegment = v }),
            CreateLabels(
                "Cluster labels that you can refer to in policy requirements",
                "Cluster label, such as tier=payments, that you can refer to in policy requirements (repeatable)",
                TargetLabels.MaxValueLength,
                (key, value) => key == "name" ? "this key is reserved for the cluster's name" : TargetLabels.ValidateLabel(key, value),
                (c, v) => c with { Labels = v }) with { ChangeOrder = 1 },
            CreateFlag(
                "impersonate", "Whether requests impersonate the person who started the run",
                c => c.Impersonate, (c, v) => c with { Impersonate = v }) with
            {
                Recheck = Compare((planned, c) => DescribeDifference("impersonation", planned.Impersonate, c.Impersonate)),
                ChangeOrder = 2,
                IsInSummary = true,
                Option = new(
                    "--impersonate",
                    "Impersonate the user who started the run, so that the cluster's audit log shows the user, run and ticket (see `cavra kube rbac --impersonate`)"),
            },
            CreateFlag(
                "allow_helm_secrets", "Whether read-only steps can access the Kubernetes Secrets in which Helm stores releases",
                c => c.AllowHelmSecrets, (c, v) => c with { AllowHelmSecrets = v }) with
            {
                Recheck = Compare((planned, c) => planned.AllowHelmSecrets && !c.AllowHelmSecrets ? "Helm Secrets can no longer be read" : null),
                ChangeOrder = 1,
                IsInSummary = true,
                Option = new(
                    "--allow-helm-secrets",
                    "Allow read-only steps, such as `helm list`, to access the Secrets in which Helm stores each release and its values"),
            },
        ],
    };

    // The default is the first namespace as written, before sorting. The `default_namespace` field is applied later and overrides it.
    private static KubernetesCluster WithNamespaces(KubernetesCluster cluster, ImmutableArray<string> names) => cluster with
    {
        Namespaces = [.. names.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)],
        DefaultNamespace = names.FirstOrDefault(KubernetesCluster.IsValidNamespace) ?? cluster.DefaultNamespace,
    };

    private static IEnumerable<(string Field, string Message)> ValidateConnection(
        KubernetesCluster cluster, IReadOnlyDictionary<string, object> values)
    {
        if (values.GetValueOrDefault(WorkerAccount.Name) is not true)
        {
            return new[] { Server.Name, Credential.Name }.Where(name => !values.ContainsKey(name))
                .Select(name => (name, "is required unless the cluster uses the worker's service account"));
        }

        return cluster is { Server: KubernetesCluster.InClusterServer, Credential: null, CertificateAuthority: null, TlsServerName: null }
            ? []
            : [(WorkerAccount.Name, "cannot be combined with an API server URL, CA or credential, because the worker connects to its own cluster")];
    }

    private static string? DescribeNewNamespaceLimit(PlannedKubeCluster planned, KubernetesCluster cluster)
    {
        var coversPlan = !planned.Namespaces.IsEmpty && planned.Namespaces.All(cluster.Namespaces.Contains);
        if (cluster.Namespaces.IsEmpty || coversPlan)
            return null;
        return $"steps are now limited to the namespaces {string.Join(", ", cluster.Namespaces)}";
    }
}
