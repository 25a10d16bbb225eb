using Cavra.Actors.Kubernetes;

namespace Cavra.Actors.WorkerAgent.Kubernetes;

/// <summary>What the worker needs to call a Kubernetes API server for one step. The sandbox never receives the credential.</summary>
internal sealed record KubeAccess(PlannedKubeCluster Cluster)
{
    /// <summary>
    /// A bearer token, or a PEM client certificate and private key. Do not use it after the step ends, when leased values are wiped.
    /// </summary>
    internal ReadOnlyMemory<byte> Credential { get; init; }

    /// <summary>The person who started the run, or null if the server did not report one.</summary>
    internal string? Requester { get; init; }

    internal string RunId { get; init; } = "";

    internal string TicketId { get; init; } = "";

    /// <summary>Whether <see cref="Credential"/> contains a client certificate instead of a token.</summary>
    internal bool HasClientCertificate => Credential.Span.IndexOf("-----BEGIN "u8) >= 0;

    /// <summary>Returns the cluster's name only, so that the credential is never printed.</summary>
    public override string ToString() => $"{nameof(KubeAccess)} {{ {Cluster.Name} }}";
}
