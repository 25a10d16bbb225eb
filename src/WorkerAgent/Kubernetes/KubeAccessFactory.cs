using System.Net;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Redaction;
using Cavra.Actors.WorkerAgent.Credentials;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Kubernetes;

/// <summary>Selects the credential for a step's Kubernetes cluster: a leased one, or the service account of the worker's own pod.</summary>
/// <param name="accountFolder">The folder in which the kubelet mounts the pod's service account.</param>
internal sealed class KubeAccessFactory(string accountFolder, Func<string, string?> getVariable)
{
    internal static KubeAccessFactory Default { get; } = new("/var/run/secrets/kubernetes.io/serviceaccount", Environment.GetEnvironmentVariable);

    /// <summary>Returns the access to the cluster, or the reason why the step must not start.</summary>
    internal (KubeAccess? Access, string? Problem) CreateAccess(
        PlannedKubeCluster cluster, AssignFrame assignment, StepCredentials leased, Redactor redactor)
    {
        var access = new KubeAccess(cluster)
        {
            Credential = leased.Files.FirstOrDefault(file => file.Id == cluster.Credential)?.Content ?? default,
            Requester = assignment.Requester,
            RunId = assignment.SessionId.ToString(),
            TicketId = assignment.TicketId,
        };
        if (cluster.Credential is null)
            return AddWorkerAccount(access, redactor);
        return access.HasClientCertificate || IsToken(access.Credential.Span) ? (access, null) : (null,
            $"the credential {cluster.Credential} of cluster {cluster.Name} must contain a token, or a PEM client certificate and its key. To use a "
            + "kubeconfig, add the cluster with `cavra kube add --kubeconfig`");
    }

    private static bool IsToken(ReadOnlySpan<byte> value) =>
        value.Trim(" \r\n"u8) is { Length: > 0 } token && !token.ContainsAnyExceptInRange((byte)'!', (byte)'~');

    /// <summary>Ignores the server in the plan, so that the pod's token is only ever sent to the pod's own API server.</summary>
    private (KubeAccess?, string?) AddWorkerAccount(KubeAccess access, Redactor redactor)
    {
        var subject = $"cluster {access.Cluster.Name} uses the worker's service account";
        if (getVariable("KUBERNETES_SERVICE_HOST") is not { Length: > 0 } host
            || !ushort.TryParse(getVariable("KUBERNETES_SERVICE_PORT"), CultureInfo.InvariantCulture, out var port))
            return (null, $"{subject}, but this worker does not run in a pod: KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT is not set");
        try
        {
            // Read the token for every step, because the kubelet rotates it.
            var token = File.ReadAllBytes(Path.Combine(accountFolder, "token"));
            var cluster = access.Cluster with
            {
                Server = "https://" + (IPAddress.TryParse(host, out var address) ? new IPEndPoint(address, port).ToString() : $"{host}:{port}"),
                CertificateAuthority = File.ReadAllText(Path.Combine(accountFolder, "ca.crt")),
                TlsServerName = null,
            };
            if (!IsToken(token))
                return (null, $"{subject}, but {accountFolder}/token does not contain a token");
            redactor.RegisterSecret("kube-account", token);
            return (access with { Cluster = cluster, Credential = token }, null);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return (null, $"{subject}, but the service account files cannot be read: {error.Message} Set automountServiceAccountToken: true on the worker's pod");
        }
    }
}
