using Cavra.Actors.ApiHost.Endpoints.Hosts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Credentials;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Kubernetes;

/// <summary>Reads a Kubernetes cluster from a JSON request body.</summary>
internal static class KubeClusterRequestReader
{
    private const int MaxNameLength = 253;

    private static readonly DictionaryShape LabelShape = new(
        "Cluster labels that you can refer to in policy requirements", new TextShape("", InventoryHostValidator.MaxLabelValueLength), InventoryHostValidator.MaxLabels,
        new TextShape("", InventoryHostValidator.MaxLabelKeyLength));

    /// <summary>Returns the cluster and the version that the request expects to replace. Errors are added to <paramref name="body"/>.</summary>
    public static (KubernetesCluster Cluster, long? Version) Read(string name, JsonBody body)
    {
        var usesWorkerAccount = body.Flag(
            "worker_account", "Whether to connect with the service account of an in-cluster worker, instead of an API server URL and a credential") ?? false;
        var server = body.ReadName("server", "The HTTPS URL of the API server", KubeClusterValidator.MaxServerLength);
        var namespaces = body.ReadNameList(
            "namespaces", "Restricts steps to these namespaces (default: all namespaces)", KubeClusterValidator.MaxNamespaces, MaxNameLength) ?? [];
        var cluster = new KubernetesCluster
        {
            Name = name,
            Environment = body.OneOf<TargetEnvironment>(
                "environment", "The cluster's environment. Only runs in this environment can use the cluster", required: true) ?? TargetEnvironment.Dev,
            Server = server?.TrimEnd('/') ?? KubernetesCluster.InClusterServer,
            CertificateAuthority = body.ReadString("certificate_authority",
                "The PEM certificates of the API server's CA (default: the worker's trusted CAs)", KubeClusterValidator.MaxCertificateAuthorityLength),
            TlsServerName = body.ReadName("tls_server_name", "The name to expect in the API server's certificate", MaxNameLength),
            Credential = body.ReadName(
                "credential", "The ID of the credential that contains a token, or a PEM client certificate and its key", Credential.MaxIdLength),
            DefaultNamespace = body.ReadName("default_namespace",
                "The namespace for commands that do not specify one (default: the first allowed namespace, otherwise 'default')", MaxNameLength)
                ?? namespaces.FirstOrDefault(KubernetesCluster.IsValidNamespace) ?? "default",
            Namespaces = [.. namespaces.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)],
            Labels = HostRequestReader.ReadLabels(body, LabelShape),
            AllowHelmSecrets = body.Flag("allow_helm_secrets", "Whether read-only steps can access the Kubernetes Secrets in which Helm stores releases") ?? false,
            Impersonate = body.Flag("impersonate", "Whether requests impersonate the person who started the run") ?? false,
        };
        ValidateConnection(body, cluster, usesWorkerAccount, hasServer: server is not null);
        foreach (var (field, message) in KubeClusterValidator.Validate(cluster))
            body.Fail(field, message);
        return (cluster, body.ReadExpectedVersion());
    }

    private static void ValidateConnection(JsonBody body, KubernetesCluster cluster, bool usesWorkerAccount, bool hasServer)
    {
        const string RequiredMessage = "is required unless the cluster uses the worker's service account";
        if (!usesWorkerAccount && !hasServer)
            body.Fail("server", RequiredMessage);
        if (!usesWorkerAccount && cluster.Credential is null)
            body.Fail("credential", RequiredMessage);
        if (usesWorkerAccount
            && cluster is not { Server: KubernetesCluster.InClusterServer, Credential: null, CertificateAuthority: null, TlsServerName: null })
            body.Fail("worker_account", "cannot be combined with an API server URL, CA or credential, because the worker connects to its own cluster");
    }
}
